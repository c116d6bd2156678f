/* The live tables, for column numbers and for what expansions depend on. */
#include "../macros.h"

#include <errno.h>
#include <string.h>

int postgres_live(struct cell_call *call, void *self, const char *store, const char *name,
		  const struct table_table **ret)
{
	struct postgres *postgres = self;
	struct table_table *table = cell_arena_alloc(cell_arena(call), sizeof *table);
	struct pg_session *session;
	struct catalog_now now;
	int r = table ? pg_take(call, postgres->pg, false, &session)
		      : cell_refuse(call, -ENOMEM, "table %s", name);

	if (r)
		return r;
	*ret = NULL;
	r = catalog_make(call, postgres, session);
	r = r ? r : catalog_now(call, session, store, name, &now);
	pg_give(session);
	if (r)
		return r == CELL_NOT_FOUND ? 0 : r;
	r = table_table_type.decode(table, now.body, now.body_len, 0, cell_arena(call),
				    cell_error_slot(call));
	if (!r)
		*ret = table;
	return r;
}

static int schema_state(struct cell_call *call, struct pg_session *session,
			struct macro_state *ret)
{
	uint8_t *digest = cell_arena_alloc(cell_arena(call), 32);

	if (!digest)
		return cell_refuse(call, -ENOMEM, "the schema");
	*ret = (struct macro_state){ .id = SCHEMA_STATE, .n_digest = 32, .digest = digest };
	return macro_query_state(call, session, digest);
}

int postgres_states(struct cell_call *call, void *self, const struct macro_state **ret_states,
		    size_t *ret_n)
{
	struct postgres *postgres = self;
	struct cell_arena *arena = cell_arena(call);
	const struct pg_result *result;
	struct pg_session *session;
	struct macro_state *states;
	size_t n = 0;
	int r = pg_take(call, postgres->pg, false, &session);

	if (r)
		return r;
	r = catalog_make(call, postgres, session);
	r = r ? r
	      : pg_do(call, session,
		      "SELECT t.store, t.name, v.body FROM cell.tables t JOIN cell.versions v "
		      "USING (store, name, digest) ORDER BY t.store || '/' || t.name COLLATE \"C\"",
		      NULL, 0, &result);
	states = r ? NULL : cell_arena_calloc(arena, pg_rows(result) + 2, sizeof *states);
	if (!r && !states)
		r = cell_refuse(call, -ENOMEM, "the tables");
	for (size_t i = 0; !r && i < pg_rows(result); i++) {
		uint8_t *digest = cell_arena_alloc(arena, TABLE_DIGEST_SIZE);
		struct table_table table;
		size_t len;
		const uint8_t *body = pg_cell(result, i, 2, &len);

		r = digest && body ? table_table_type.decode(&table, body, len, 0, arena,
							     cell_error_slot(call))
				   : cell_refuse(call, -ENOMEM, "the tables");
		r = r ? r : table_state_digest(arena, &table, digest);
		states[n++] = (struct macro_state){
			.id = table_state_id(arena, pg_text(result, i, 0),
					     pg_text(result, i, 1)),
			.n_digest = TABLE_DIGEST_SIZE,
			.digest = digest,
		};
	}
	/* Sorted by id: "schema" comes before "table …". */
	if (!r && n)
		memmove(states + 1, states, n * sizeof *states);
	r = r ? r : schema_state(call, session, &states[0]);
	n++;
	pg_give(session);
	*ret_states = states;
	*ret_n = n;
	return r;
}
