#include "cmd_table_live.h"

#include <cell/internal/encode.h>
#include <cell/internal/table/visible.h>

#define ASK_MS 60000

void live_deinit(struct live *live)
{
	schema_free(live->schema);
}

struct cell_call *live_call(const struct live *live)
{
	return cell_to(cell_within_ms(command_call(live->command), ASK_MS), live->database,
		       0);
}

static int lineage_read(struct live *live, const struct ops_table_history *history)
{
	struct cell_call *call = command_call(live->command);
	struct table_table *versions =
		command_alloc(live->command, history->n_declarations * sizeof *versions);

	for (size_t i = 0; i < history->n_declarations; i++) {
		const int err = message_decode(cell_arena(call), &table_table_type,
					       history->declarations[i], &versions[i],
					       cell_error_slot(call));

		if (err)
			return err;
	}
	live->lineage =
		(struct lineage){ .versions = versions, .n = history->n_declarations };
	return 0;
}

int live_read(struct live *live, const struct table *next)
{
	struct cell_call *call = live_call(live);
	struct ops_table_history history;
	int err = table_history_read(call, next, &history);

	if (err || !history.n_declarations)
		return err;
	err = lineage_read(live, &history);
	if (err)
		return err;
	for (size_t i = 0; i < history.n_declarations; i++)
		live->has_had |= history.declarations[i].len == next->declared.n_body &&
				 memcmp(history.declarations[i].at, next->declared.body,
					next->declared.n_body) == 0;
	return schema_new(&live->schema, history.declarations->at, history.declarations->len,
			  cell_error_slot(call));
}

int live_count(const struct live *live, const char *where, uint64_t *ret_n)
{
	const struct table_table_ref ref = { .store = live->schema->told->store,
					     .name = live->schema->told->name };
	const struct table_scan_request scan = { .table = &ref, .where = where };
	struct table_counted counted;
	int err = table_check_visible(live_call(live), &ref)
			  ?: table_tables_count(live_call(live), &scan, &counted);

	if (!err)
		*ret_n = counted.n;
	return err;
}

const char *live_rows_text(struct command *command, uint64_t n)
{
	return command_text(command, "%" PRIu64 " row%s", n, n == 1 ? "" : "s");
}
