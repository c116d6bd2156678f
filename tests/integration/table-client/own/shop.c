#include "notes.h"

[[cell::service("shop")]];

CELL_LINK_OWN(notes);

struct [[cell::message, db::table]] item {
	[[db::key]] uint64_t id;
	[[db::check(cents >= 0)]] int64_t cents;
};

[[cell::handler, db::atomic]]
static int add(struct cell_call *call, const struct item *in)
{
	const struct cell_table *table;
	int err = cell_own_table(call, &notes, &table);

	if (!err)
		err = cell_table_put(call, table, &(struct note_row){ in->id, "added", 0 });
	return err ? err : item_put(call, in);
}
