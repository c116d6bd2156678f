/*
 * SERIALIZABLE notes a lookup by key for the whole page of the index. Most updates add an
 * entry there, so open holds of neighbouring rows would abort each other. So a hold finds a
 * row by its address, which the second connection has looked up. The address is only a hint:
 * if no row with the key is there, the index is used.
 */
#include "hold.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/row.h>

#define TID_OID 27

/*
 * The address stays zero if the row is absent or in a partition, or may not be read so. With
 * a DEFERRABLE key, it could name only one of several rows.
 */
static void address_look_up(struct driver_session *s, const char *from, const char *relation,
			    const struct pg_value *key, size_t n, struct hold_address *ret)
{
	struct postgres *postgres = postgres_of(s);
	const struct cell_error error = *cell_error(s->call);
	const char *text = cell_arena_printf(
		cell_arena(s->call),
		"SELECT ctid %s AND tableoid = %s::regclass AND has_table_privilege(tableoid, 'SELECT') "
		"AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = %s::regclass AND NOT indimmediate)",
		from, relation, relation);
	struct pg_session *session = NULL;
	const struct pg_result *result;

	if (!text || task_lock_take(&postgres->second_lock, s->call))
		return;
	if (pg_take(s->call, postgres->second, false, &session) == 0 &&
	    pg_do(s->call, session, text, key, n, &result) == 0 && pg_rows(result)) {
		memcpy(ret->tid, pg_cell(result, 0, 0, &(size_t){ 0 }), sizeof ret->tid);
		ret->is_found = true;
	}
	pg_give(session);
	task_lock_release(&postgres->second_lock);
	*cell_error_slot(s->call) = error;
}

static struct hold *hold_of(const struct driver_session *s)
{
	struct hold *hold;

	list_walk(hold, &postgres_of(s)->holds, struct hold, node)
		if (hold->session == s->connection)
			return hold;
	return NULL;
}

/* currtid2() follows the hold's own updates. It fails behind the end of the table. */
#define LOCATE_SQL                                                                           \
	"SELECT set_config('cell.row', coalesce((SELECT ctid %s AND ctid = (SELECT "         \
	"currtid2(%s, $%zu) WHERE ($%zu::text::point)[0] * "                                 \
	"current_setting('block_size')::int < pg_relation_size(%s))), (SELECT ctid %s), "    \
	"'(0,0)')::text, true)"

const struct driver_view *hold_locate(struct driver_session *s,
				      const struct driver_view *view, const struct value *row)
{
	const struct schema_key *key = &view->schema->keys[0];
	struct hold *hold = view->is_adopted && key->n ? hold_of(s) : NULL;
	struct cell_arena *arena = cell_arena(s->call);
	struct strbuf from = strbuf_new(arena);
	struct hold_address *address;
	struct driver_view *located;
	const char *relation, *text;
	struct pg_value *values;
	uint64_t hash;
	size_t i = 0;

	if (!hold || row_key_has_null(key, row) ||
	    attempt_key_hash(fnv32_text(view->name), view, row, &hash,
			     &(struct cell_error){ 0 }) < 0)
		return view;
	while (i < hold->n_addresses && hold->addresses[i].key_hash != hash)
		i++;
	if (i == HOLD_ADDRESSES_MAX)
		return view;
	strbuf_put(&from, "FROM %s WHERE ", view->relation);
	sql_put_key_is(&from, view, key);
	relation = sql_literal(view->relation, arena);
	if (!strbuf_text(&from) || !relation || rows_key(s->call, view, key, row, &values))
		return view;
	address = &hold->addresses[i];
	if (i == hold->n_addresses) {
		hold->n_addresses++;
		address->key_hash = hash;
		address_look_up(s, from.text, relation, values, key->n, address);
	}
	text = cell_arena_printf(arena, LOCATE_SQL, from.text, relation, key->n + 1,
				 key->n + 1, relation, from.text);
	located = arena_copy(arena, view, sizeof *view);
	if (!address->is_found || !text || !located)
		return view;
	values[key->n] = (struct pg_value){ .bytes = address->tid,
					    .len = sizeof address->tid,
					    .oid = TID_OID };
	pg_add_hidden(s->connection, text, values, key->n + 1);
	located->row_place = "ctid = current_setting('cell.row')::tid";
	return located;
}
