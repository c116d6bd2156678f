/*
 * visit HOW REGION CUSTOMERS READS: call crm for each customer, and stop at a failure.
 * A line has the shard of the row, the handler's node and version, and the microseconds.
 */
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/table/shard.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

[[cell::remote(crm = "crm")]];

static int ask(struct cell_call *call, const char *how, const struct crm_who *in,
	       struct crm_where *out)
{
	struct crm_beside_future future;

	if (strcmp(how, "closest") == 0)
		return crm_closest(call, in, out);
	if (strchr(how, '@'))
		return crm_beside(cell_to(call, how, 0), in, out);
	if (strcmp(how, "future") != 0)
		return crm_beside(call, in, out);
	future = crm_beside_start(call, in);
	return crm_beside_wait(&future, out);
}

int main(int, char **argv)
{
	struct crm_who in = { .region = argv[2], .reads = (uint32_t)atoi(argv[4]) };
	struct cell_call *call = cell_open("visit");

	for (in.id = 1; in.id <= strtoull(argv[3], NULL, 10); in.id++) {
		const struct value key = { .kind = VALUE_UINT, .natural = in.id };
		const uint64_t began_ns = cell_now_ns();
		struct crm_where out;
		int err = ask(call, argv[1], &in, &out);

		if (err)
			return cell_exit(call, err);
		printf("home-%s-%" PRIu64 " %s %" PRIu32 " %" PRIu64 "\n", in.region,
		       shard_hash(&key) % HOME_SHARDS, out.node, out.version,
		       (cell_now_ns() - began_ns) / 1000);
		(void)fflush(stdout);
		if (strcmp(argv[1], "rarely") == 0)
			(void)cell_sleep_ms(call, 1100);
	}
	return cell_exit(call, 0);
}
