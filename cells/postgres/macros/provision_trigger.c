/*
 * postgres::outside_writes: triggers put every write of a table into cell.changes, and the
 * cell adds no line of its own. Their lines have a negative `n`, and hold the rows as JSON.
 * They send no NOTIFY, because a transaction that did cannot be prepared.
 */
#include "provision.h"

#include "../sql/sql.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>

/* It runs as its owner, so that other roles need no right to the schema `cell`. */
static const char function_text[] =
	"CREATE OR REPLACE FUNCTION cell.note_change() RETURNS trigger LANGUAGE plpgsql "
	"SECURITY DEFINER SET search_path = pg_catalog, pg_temp "
	"SET extra_float_digits = 1 AS $cell$ DECLARE "
	"i bigint := coalesce(nullif(current_setting('cell.noted', true), ''), "
	"'-2147483648')::bigint; made bigint := 1; "
	"point bigint := pg_current_xact_id()::text::bigint + "
	"(SELECT coalesce(max(base), 0) FROM cell.restores); BEGIN "
	"IF TG_OP = 'TRUNCATE' THEN EXECUTE format('INSERT INTO cell.changes "
	"(at, n, store, name, before) SELECT $1, $2 + row_number() OVER (), $3, $4, "
	"convert_to(to_json(t.*)::text, ''UTF8'') FROM %s t', TG_RELID::regclass) "
	"USING point, i, TG_ARGV[0], TG_ARGV[1]; GET DIAGNOSTICS made = ROW_COUNT; "
	"ELSE INSERT INTO cell.changes (at, n, store, name, before, after) VALUES "
	"(point, i + 1, TG_ARGV[0], TG_ARGV[1], convert_to(to_json(OLD)::text, 'UTF8'), "
	"convert_to(to_json(NEW)::text, 'UTF8')); END IF; "
	"PERFORM set_config('cell.noted', (i + made)::text, true); RETURN NULL; END $cell$";

static const char *const events[][2] = {
	{ "AFTER INSERT OR UPDATE OR DELETE", "ROW" },
	{ "BEFORE TRUNCATE", "STATEMENT" },
};

/* Several programs may adopt one table, and each has its own triggers. */
static const char *trigger_name(struct driver_provision *p, const char *store, size_t event)
{
	return cell_macro_printf(p->work, "cell_changes_%08x_%zu", fnv32_text(store), event)
		       ?: "";
}

int provision_triggers(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct table_table *declared = p->after->told;
	struct cell_arena *arena = cell_arena(p->call);
	const char *relation = sql_relation(place.schema, place.name, arena);
	bool had = p->before && table_has_outside_writes(p->before->told);
	bool has = table_has_outside_writes(declared);
	int r = relation ? 0 : -ENOMEM;

	if (!r && has)
		r = session_do(p->session, function_text);
	if (!r && has)
		r = session_do(p->session,
			       "REVOKE ALL ON FUNCTION cell.note_change() FROM PUBLIC");
	for (size_t i = 0; !r && (had || has) && i < 2; i++) {
		r = session_do(p->session,
			       cell_macro_printf(
				       p->work, "DROP TRIGGER IF EXISTS %s ON %s",
				       trigger_name(p, p->former_store ?: declared->store, i),
				       relation));
		if (!r && has)
			r = session_do(
				p->session,
				cell_macro_printf(
					p->work,
					"CREATE TRIGGER %s %s ON %s FOR EACH %s "
					"EXECUTE FUNCTION cell.note_change('%s', '%s')",
					trigger_name(p, declared->store, i), events[i][0],
					relation, events[i][1], declared->store,
					declared->name));
	}
	if (r)
		return r;
	return had == has
		       ? 0
		       : driver_provision_changed(
				 p, cell_macro_printf(p->work,
						      "%s logging outside writes of table %s",
						      has ? "began" : "stopped",
						      declared->name));
}
