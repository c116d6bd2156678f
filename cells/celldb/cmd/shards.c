/* cell db shards: how many shards sharded tables have, and how full each is. */
#include "cmd.h"

#include "../shard/place.h"

#include <cell/cell.h>
#include <inttypes.h>
#include <locator.cell.h>
#include <stdlib.h>

static void shards_print(struct command *command, const struct celldb_shards *shards)
{
	printf("%" PRIu32 " shard%s%s\n", shards->count, shards->count == 1 ? "" : "s",
	       shards->is_fixed ? "" : "; the first sharded table fixes this number");
	for (size_t i = 0; i < shards->n_rows; i++)
		printf("shard-%-2zu %10" PRIu64 " row%s\n", i, shards->rows[i],
		       shards->rows[i] == 1 ? "" : "s");
	for (size_t i = 0; i < shards->n_homes; i++) {
		const struct celldb_home_rows *home = &shards->homes[i];

		if (*home->trouble)
			printf("home %s: %s\n", home->region, home->trouble);
		else
			printf("home %s: %" PRIu64 " row%s in %d shards\n", home->region,
			       home->rows, home->rows == 1 ? "" : "s", HOME_SHARDS);
	}
	if (shards->is_migrating)
		command_note(command, "a migration is under way");
}

int db_shards(struct command *command, const struct options *options)
{
	const char *text = command_arg(command, 0);
	struct celldb_shards shards;
	char *end = NULL;
	unsigned long count = text ? strtoul(text, &end, 10) : 0;
	int r;

	if (text && (*end || count < 1 || count > SHARDS_MAX))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not a number of shards: choose 1 to %d", text,
				    SHARDS_MAX);
	if (options->forget) {
		r = locator_forget_home(db_call(command, true),
					&(struct locator_home){ .region = options->forget },
					&(struct locator_homes){ 0 });
		if (r < 0)
			return r;
	}
	r = celldb_admin_choose_shards(db_call(command, false),
				       &(struct celldb_shard_choice){ (uint32_t)count },
				       &shards);
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(
			command,
			show_value(
				&celldb_shards_type, &shards,
				"count is_fixed is_migrating rows homes(region rows trouble)"));
	shards_print(command, &shards);
	return 0;
}
