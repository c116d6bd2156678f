#include "partition.h"

#include "catalog.h"
#include "sql/sql.h"

#include <cell/cell.h>
#include <cell/internal/table/former.h>

/*
 * A block that gives the table `whole` its hash partitions. Their names begin with `stem`, in
 * the schema `s`. The argument is their number, which may be 0.
 */
#define SHARDS_TEXT                                                                            \
	"DECLARE n integer := %u; shard text; BEGIN FOR k IN 0..n - 1 LOOP "                   \
	"FOR i IN 0..9999 LOOP "                                                               \
	"shard := format('%%I.%%I', s, left(stem, 54) || '_' || k || "                         \
	"coalesce('_' || nullif(i, 0), '')); EXIT WHEN to_regclass(shard) IS NULL; END LOOP; " \
	"EXECUTE format('CREATE TABLE %%s PARTITION OF %%s FOR VALUES WITH "                   \
	"(MODULUS %%s, REMAINDER %%s)', shard, whole, n, k); END LOOP; END; "

/*
 * Times before 1900 share a partition, and so do those from 2200 on: wild values must not
 * make millions of tables. CREATE TABLE … PARTITION OF would wait for readers; ATTACH does
 * not. Arguments: the schema, the table, whether its column is a number, whether it is new,
 * the source, and the column and number of each month's shards.
 *
 * A partition gets its table's row-level security, but no policy: a copy would go stale.
 * So its rows show only through the table. It gets no default grant that the table lacks.
 */
#define MAKE_TEXT                                                                                   \
	"DO $cell$ DECLARE s text := '%s'; t text := '%s'; is_number boolean := '%d'; "             \
	"parent text := format('%%I.%%I', s, t); m timestamp; part text; bounds text[]; BEGIN "     \
	"PERFORM pg_advisory_xact_lock(" PARTITIONS_LOCK ") WHERE NOT '%d'; "                       \
	"FOR m IN SELECT DISTINCT date_trunc('month', timestamp 'epoch' + interval '1 second' * "   \
	"least(greatest(floor(us * 0.000001), -2208988801), 7258118400)) FROM (%s) AS u (us) LOOP " \
	"FOR i IN 0..9999 LOOP "                                                                    \
	"part := format('%%I.%%I', s, left(t, 50) || to_char(m, '_YYYY_MM') || "                    \
	"coalesce('_' || nullif(i, 0), '')); EXIT WHEN to_regclass(part) IS NULL; END LOOP; "       \
	"bounds := ARRAY(SELECT CASE WHEN b < '1900-01-01' THEN 'MINVALUE' "                        \
	"WHEN b > '2200-01-01' THEN 'MAXVALUE' "                                                    \
	"WHEN is_number THEN (extract(epoch FROM b)::bigint * 1000000)::text "                      \
	"ELSE quote_literal(to_char(b, 'YYYY-MM-DD') || ' 00:00+00') END "                          \
	"FROM unnest(ARRAY[m, m + interval '1 month']) AS b ORDER BY b); "                          \
	"BEGIN EXECUTE format('CREATE TABLE %%s (LIKE %%s INCLUDING CONSTRAINTS "                   \
	"INCLUDING GENERATED) %%s', part, parent, "                                                 \
	"'PARTITION BY HASH (' || quote_ident(nullif('%s', '')) || ')'); "                          \
	"DECLARE whole text := part; stem text := (parse_ident(part))[2]; piece regclass; "         \
	"BEGIN " SHARDS_TEXT                                                                        \
	"FOR piece IN SELECT part::regclass UNION SELECT relid FROM pg_partition_tree(part) LOOP "  \
	"IF (SELECT relrowsecurity FROM pg_class WHERE oid = parent::regclass) THEN "               \
	"EXECUTE format('ALTER TABLE %%s ENABLE ROW LEVEL SECURITY', piece); END IF; "              \
	"IF (SELECT relforcerowsecurity FROM pg_class WHERE oid = parent::regclass) THEN "          \
	"EXECUTE format('ALTER TABLE %%s FORCE ROW LEVEL SECURITY', piece); END IF; "               \
	GRANTS_TRIM_TEXT("SELECT piece, parent::regclass") "END LOOP; END; " \
	"EXECUTE format('ALTER TABLE %%s ATTACH PARTITION %%s FOR VALUES FROM (%%s) TO (%%s)', "    \
	"parent, part, bounds[1], bounds[2]); "                                                     \
	"EXCEPTION WHEN invalid_object_definition THEN NULL; /* it is there already */ "            \
	"END; END LOOP; END $cell$"

const char *partitions_column(const struct table_table *declared, uint32_t number)
{
	for (size_t i = 0; i < declared->n_columns; i++)
		if (declared->columns[i].number == number)
			return declared->columns[i].name;
	return "";
}

const char *partitions_shards_text(const struct table_table *declared,
				   struct cell_arena *arena)
{
	return cell_arena_printf(
		arena,
		"DO $cell$ DECLARE s text := '%s'; stem text := '%s'; "
		"whole text := format('%%I.%%I', s, stem); BEGIN " SHARDS_TEXT "END $cell$",
		sql_schema_of(declared), declared->name,
		table_partitions_of(declared).n_shards);
}

static const struct table_column *month_of(const struct table_table *declared)
{
	for (size_t i = 0; i < declared->n_columns; i++)
		if (declared->columns[i].number == table_month_column(declared))
			return &declared->columns[i];
	return NULL;
}

static bool is_number(const struct table_table *declared, struct cell_arena *arena)
{
	return !starts_with(type_declared(month_of(declared), arena) ?: "", "timestamp");
}

int partitions_make(struct cell_call *call, struct pg_session *session,
		    const struct table_table *declared, bool is_new, const char *source)
{
	struct cell_arena *arena = cell_arena(call);
	const struct table_partitions partitions = table_partitions_of(declared);
	const char *text =
		source ? cell_arena_printf(arena, MAKE_TEXT, sql_schema_of(declared),
					   declared->name, is_number(declared, arena), is_new,
					   source,
					   partitions_column(declared, partitions.hash),
					   partitions.n_shards)
		       : NULL;
	int r = text ? pg_do(call, session, text, NULL, 0, NULL)
		     : cell_refuse(call, -ENOMEM, "a statement");

	return r ? cell_wrap(cell_error_slot(call), r, "making a partition of %s",
			     declared->name)
		 : 0;
}

int partitions_make_for(struct cell_call *call, struct pg_session *session,
			const struct table_table *declared, bool is_new, const char *from)
{
	struct cell_arena *arena = cell_arena(call);
	struct strbuf sql = strbuf_new(arena);

	sql.failed |= !from;
	strbuf_put(&sql,
		   is_number(declared, arena)
			   ? "SELECT r.\"%s\" FROM %s AS r"
			   : "SELECT extract(epoch FROM r.\"%s\") * 1000000 FROM %s AS r",
		   month_of(declared)->name, from ?: "");
	return partitions_make(call, session, declared, is_new, strbuf_text(&sql));
}

/* The server's sentence is translated, but the row's key in it is "(created) = (VALUE)". */
static int fault_mend(struct cell_call *call, struct pg_session *session,
		      const struct pg_fault *fault)
{
	const struct pg_value names[] = { pg_text_value(fault->schema),
					  pg_text_value(fault->table) };
	const char *value = strstr(fault->detail, ") = (");
	struct cell_arena *arena = cell_arena(call);
	const struct table_table *declared;
	size_t n = 0;
	int r = catalog_declarations(
		call, session,
		"SELECT v.body FROM cell.tables t JOIN cell.versions v "
		"USING (store, name, digest) WHERE schema = $1 AND name = $2",
		names, 2, &declared, &n);

	while (n && !month_of(declared))
		n--, declared++;
	if (!n || !value)
		return r ? r
			 : cell_refuse(call, CELL_FAILED_PRECONDITION, "%s: %s",
				       fault->message, fault->detail);
	value += strlen(") = (");
	return partitions_make_for(call, session, declared, false,
				   cell_arena_printf(arena, "(SELECT '%.*s'::%s AS \"%s\")",
						     (int)strcspn(value, ")'$\\"), value,
						     type_declared(month_of(declared), arena)
							     ?: "",
						     month_of(declared)->name));
}

int partitions_do(struct cell_call *call, struct pg_session *session, const char *text,
		  const struct pg_value *values, size_t n,
		  const struct pg_result **ret_result)
{
	struct pg_fault last = { 0 };
	int r;

	while ((r = pg_do(call, session, text, values, n, ret_result)) &&
	       pg_fault(session)->lacks_partition &&
	       strcmp(pg_fault(session)->detail, last.detail) != 0) {
		last = *pg_fault(session);
		r = fault_mend(call, session, &last);
		if (r)
			break;
	}
	return r;
}
