/*
 * prepared get ID | add ID | scan | count | query
 *
 * One transaction, which is not tried again. It prints what it has read.
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[postgres::table]] fund {
	[[postgres::key]] int32_t id;
	int64_t amount;
};

struct [[postgres::table]] other {
	[[postgres::key]] int32_t id;
};

[[postgres::query("SELECT max(amount) FROM fund", atomic = true)]] int largest(
	struct cell_call *call, int64_t *ret);

static int scan(struct cell_call *call, int64_t *sum)
{
	struct fund_cursor all = fund_each(call);

	for (struct fund *row; (row = fund_next(&all));)
		*sum += row->amount;
	return fund_end(&all);
}

static int run(struct cell_call *call, const char *verb, struct fund *fund)
{
	uint64_t n;
	int err;

	if (strcmp(verb, "scan") == 0)
		return scan(call, &fund->amount);
	if (strcmp(verb, "count") == 0)
		return fund_count(call, &n);
	if (strcmp(verb, "query") == 0)
		return largest(call, &fund->amount);
	err = other_count(call, &n);
	if (!err)
		err = fund_get(call, fund->id, fund);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (strcmp(verb, "get") == 0)
		return 0;
	fund->amount++;
	return fund_put(call, fund);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("bank");
	struct fund fund = { .id = argc > 2 ? atoi(argv[2]) : 0 };
	int err = cell_txn_begin(call);

	if (!err)
		err = cell_txn_end(call, run(call, argv[1], &fund));
	if (!err)
		printf("%" PRId64 "\n", fund.amount);
	return cell_exit(call, err);
}
