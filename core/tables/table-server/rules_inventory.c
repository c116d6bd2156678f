/* Counts and deletes the tables of applications: proto/ops_inventory.proto. */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/inventory.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/macros.h>

/* A table that an item names. */
struct found {
	const char *store, *name;
	enum table_mode mode;
	struct rules_count count;
};

/* CELL_NOT_FOUND also for an item of another kind. */
static int item_find(struct cell_call *call, const char *item, struct found *ret)
{
	int r = rules_item_split(call, item, &ret->store, &ret->name);

	if (r < 0)
		return r;
	for (size_t i = 0; i < rules_n_modes(); i++) {
		ret->mode = rules_modes[i];
		r = rules_engine.count(call, rules_engine.self, ret->mode, ret->store,
				       ret->name, &ret->count);
		if (r != CELL_NOT_FOUND)
			break;
	}
	return r;
}

static int amount_add(struct cell_call *call, const char *item, struct ops_amounts *out)
{
	struct ops_amount amount = { .item = item };
	struct found table;
	int r = item_find(call, item, &table);

	if (r < 0)
		return r == CELL_NOT_FOUND ? 0 : r;
	amount.stored = table.count.n_rows;
	amount.may_be_more = table.count.may_be_more;
	amount.is_adopted = table.count.is_adopted;
	amount.is_shared = table.mode != TABLE_LOCAL || rules_engine_has_server();
	return cell_append(call, out->n_amounts, out->amounts, amount);
}

int rules_unused_check(struct cell_call *call, const struct history *history)
{
	const struct table_table *table = history->at->table;
	struct running_tables uses;
	int r;

	if (table->shared || !rules_may_declare(table->store, table))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "table %s/%s stays, since other programs use it",
				   table->store, table->name);
	r = rules_uses_read(call, &uses);
	for (size_t i = 0; r == 0 && i < uses.n_tables; i++) {
		const struct running_table *use = &uses.tables[i];
		const struct cell_bytes body = { .at = use->body, .len = use->n_body };

		if (use->instance && rules_history_find(history, rules_version_of(body)))
			return cell_refuse(call, CELL_FAILED_PRECONDITION,
					   "an instance of '%s' still uses table %s/%s",
					   use->program, table->store, table->name);
	}
	return r;
}

/* Add the tables of STORE, without counts. The names of Cell's own begin with "cell_". */
static int tables_add(struct cell_call *call, const char *store, enum table_mode mode,
		      struct ops_amounts *out)
{
	struct tables_of tables;
	int r = rules_store_read(call, mode, store, &tables);

	for (size_t i = 0; r == 0 && i < tables.n; i++) {
		const char *name = tables.at[i].at->table->name;
		struct ops_amount amount = { .item = table_state_id(cell_arena(call), store,
								    name) };

		if (starts_with(name, "cell_"))
			continue;
		if (!amount.item)
			return no_memory(cell_error_slot(call), "a name");
		r = rules_unused_check(call, &tables.at[i]);
		amount.is_in_use = r == CELL_FAILED_PRECONDITION;
		if (r == 0 || amount.is_in_use)
			r = cell_append(call, out->n_amounts, out->amounts, amount);
	}
	return r;
}

static int item_add(struct cell_call *call, const char *item, struct ops_amounts *out)
{
	const char *store, *name;
	int r = 0;

	if (rules_item_split(call, item, &store, &name) < 0 || strcmp(name, "*") != 0)
		return amount_add(call, item, out);
	for (size_t i = 0; r == 0 && i < rules_n_modes(); i++)
		r = tables_add(call, store, rules_modes[i], out);
	return r;
}

static int count(struct cell_call *call, void *, const struct ops_items *in,
		 struct ops_amounts *out)
{
	int r = inventory_check(call);

	out->can_move = true;
	for (size_t i = 0; r == 0 && i < in->n_items; i++)
		r = item_add(call, in->items[i], out);
	return r;
}

/* CELL_NOT_FOUND if there is no such table. */
static int item_delete(struct cell_call *call, const char *item)
{
	struct history history;
	struct found table;
	int r = item_find(call, item, &table);

	if (r == 0)
		r = rules_table_read(call, table.mode, table.store, table.name, &history);
	if (r < 0)
		return r;
	if (!history.n)
		return CELL_NOT_FOUND;
	return rules_unused_check(call, &history)
		       ?: rules_engine.drop(call, rules_engine.self, table.mode, table.store,
					    table.name, false);
}

/* A table that another refers to must wait for that one. So it goes on while any is dropped.
 */
static int delete_all(struct cell_call *call, void *, const struct ops_items *in)
{
	struct cell_error refusal = { .code = 0 };
	bool has_dropped = true;
	int r = inventory_check(call);

	if (r < 0)
		return r;
	while (has_dropped) {
		has_dropped = false;
		refusal.code = 0;
		for (size_t i = 0; i < in->n_items; i++) {
			r = item_delete(call, in->items[i]);
			if (r == 0)
				has_dropped = true;
			else if (r == CELL_FAILED_PRECONDITION)
				refusal = *cell_error(call);
			else if (r != CELL_NOT_FOUND)
				return r;
		}
	}
	if (refusal.code)
		return cell_refuse(call, refusal.code, "%s", refusal.text);
	return 0;
}

int rules_inventory_serve(struct cell_call *call)
{
	static const struct ops_inventory_handlers handlers = { .count = count,
								.delete_ = delete_all };

	return cell_serve(call, &ops_inventory_service, &handlers, NULL);
}
