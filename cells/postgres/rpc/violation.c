#include "violation.h"

#include <cell/cell.h>
#include <cell/internal/table/personal_names.h>

/*
 * The server names the table, and the index or constraint. That name may be anybody's, so its
 * columns come from the catalog. An expression in an index has the name "", unless
 * it is the hash of a long column. The hash of personal data stands for its member.
 */
static const char columns_sql[] =
	"SELECT root.relname::text, regexp_replace("
	"coalesce(a.attname::text, substring(pg_get_indexdef("
	"to_regclass(format('%I.%I', n.nspname, $3)), k.place::int, false) "
	"FROM '^sha256[(](?:decode[(]replace[(])?[(\"]*([[:alnum:]_]+)'), ''), "
	"CASE WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = t.oid "
	"AND attname = '" PERSONAL_STAMP "') THEN '" PERSONAL_HASH "$' ELSE '$' END, '') "
	"FROM pg_class t "
	"JOIN pg_namespace n ON n.oid = t.relnamespace "
	"JOIN pg_class root ON root.oid = coalesce(pg_partition_root(t.oid)::oid, t.oid) "
	"CROSS JOIN LATERAL unnest(CASE WHEN $4 = '23505' THEN "
	"(SELECT (indkey::int2[])[0:indnkeyatts - 1] FROM pg_index JOIN pg_class i "
	"ON i.oid = indexrelid WHERE indrelid = t.oid AND i.relname = $3) ELSE "
	"(SELECT conkey FROM pg_constraint WHERE conrelid = t.oid AND conname = $3) END) "
	"WITH ORDINALITY k(number, place) "
	"LEFT JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = k.number "
	"WHERE n.nspname = $1 AND t.relname = $2 ORDER BY k.place";

static int columns_read(struct cell_call *call, struct pg_session *session,
			const struct pg_fault *fault, struct table_violation *broken)
{
	const struct pg_value values[] = { pg_text_value(fault->schema),
					   pg_text_value(fault->table),
					   pg_text_value(fault->constraint),
					   pg_text_value(fault->sqlstate) };
	const struct pg_result *result;
	int r = pg_do(call, session, columns_sql, values, 4, &result);

	for (size_t i = 0; r == 0 && i < pg_rows(result); i++) {
		broken->table = pg_text(result, i, 0);
		r = cell_append(call, broken->n_columns, broken->columns,
				pg_text(result, i, 1));
	}
	return r;
}

void violation_add(struct cell_call *call, struct postgres *postgres,
		   const struct pg_fault *fault)
{
	const bool is_unique = strcmp(fault->sqlstate, "23505") == 0;
	struct table_violation broken = { .kind = is_unique
							  ? TABLE_VIOLATION_KIND_UNIQUE
							  : TABLE_VIOLATION_KIND_REFERENCE };
	const struct cell_error error = *cell_error(call);
	struct pg_session *session = NULL;
	int r;

	/* Since PostgreSQL 18, ON DELETE RESTRICT has a code of its own. */
	if (!is_unique && strcmp(fault->sqlstate, "23503") != 0 &&
	    strcmp(fault->sqlstate, "23001") != 0)
		return;
	r = pg_take(call, postgres->pg, false, &session)
		    ?: columns_read(call, session, fault, &broken);
	*cell_error_slot(call) = error;
	if (r == 0 && broken.table)
		(void)cell_error_add_detail(call, &table_violation_type, &broken);
	pg_give(session);
}
