/* A table gets partitions. PostgreSQL cannot add them, so its rows go into a new table. */
#include "provision.h"

#include "../partition.h"
#include "../sql/ddl_part.h"
#include "handmade.h"

#define OLD_NAME "cell_was"

static bool partitions_stay(const struct driver_provision *p)
{
	const struct table_partitions was = table_partitions_of(p->before->told),
				      is = table_partitions_of(p->after->told);

	return was.month == is.month && was.hash == is.hash && was.n_shards == is.n_shards;
}

static int refuse_change(struct driver_provision *p, struct table_partitions was)
{
	struct strbuf keep = strbuf_new(cell_arena(p->call));

	if (was.month)
		strbuf_put(&keep, "partitions = \"by_month(%s)\", ",
			   partitions_column(p->before->told, was.month));
	if (was.hash)
		strbuf_put(&keep, "shard_by = \"%s\", shards = %u, ",
			   partitions_column(p->before->told, was.hash), was.n_shards);
	return cell_refuse(p->call, CELL_FAILED_PRECONDITION,
			   "a build does not change a table's partitions: keep %s"
			   "or give the struct a new table name",
			   strbuf_text(&keep) ?: "them, ");
}

/* A key that only gains columns stays unique. Encrypted values are bound to it. */
static bool key_may_grow(const struct driver_provision *p)
{
	for (size_t i = 0; i < p->before->n_columns; i++) {
		const struct schema_column *was = &p->before->columns[i];
		int is = schema_column_by_number(p->after, was->told->number);

		if (was->told->encrypted ||
		    (was->is_key && (is < 0 || !p->after->columns[is].is_key)))
			return false;
	}
	return p->after->keys[0].n > p->before->keys[0].n;
}

/* The new table has only what is declared. */
static int check_additions(struct driver_provision *p, const char *name)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct pg_value values[] = { pg_text_value(place.schema),
					   pg_text_value(place.name) };
	const struct pg_result *result;
	const char *lost = "";
	int r = pg_do(p->call, p->session->connection,
		      "SELECT 'row-level security' FROM pg_class WHERE relrowsecurity AND "
		      "oid = format('%I.%I', $1::text, $2::text)::regclass UNION ALL "
		      "SELECT 'its place in the publication ' || pubname "
		      "FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid "
		      "WHERE prrelid = format('%I.%I', $1::text, $2::text)::regclass",
		      values, 2, &result);

	if (r)
		return r;
	if (pg_rows(result))
		lost = pg_text(result, 0, 0);
	else
		r = handmade_list(p, &lost);
	if (r || !*lost)
		return r;
	return cell_refuse(
		p->call, CELL_FAILED_PRECONDITION,
		"partitioning %s would lose %s: remove that, build, and add it again", name,
		lost);
}

int provision_partition_plan(struct driver_provision *p, struct migration *migration)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct table_partitions was = table_partitions_of(p->before->told);
	const char *name = p->former_name ?: place.name;
	struct fact *facts;
	size_t n;
	int r;

	if (partitions_stay(p))
		return 0;
	r = catalog_facts(p->call, p->session->connection, place.schema, place.name, &facts,
			  &n);
	if (r)
		return r;
	if (was.month || was.hash)
		return refuse_change(p, was);
	if (p->is_adopted)
		return cell_refuse(p->call, CELL_FAILED_PRECONDITION, PARTITION_FOREIGN_TEXT,
				   place.schema, name);
	for (size_t i = 0; i < n; i++)
		if (schema_column_by_name(p->before, facts[i].name) < 0)
			return cell_refuse(
				p->call, CELL_FAILED_PRECONDITION,
				"partitioning %s would lose the column '%s', which was added by hand: "
				"save its values, drop it, and build again",
				name, facts[i].name);
	for (size_t i = 0; i < migration->n_steps; i++)
		if (migration->steps[i].kind == MIGRATION_CHANGE_KEY && key_may_grow(p))
			migration->steps[i].count = MIGRATION_COUNT_NOTHING;
	return check_additions(p, name);
}

/* The settings of the table $2 that the new table lacks. Sequences have other names. */
static const char settings_sql[] =
	"SELECT string_agg(what, ', ') FROM (SELECT format('the %s of %s', s.what, o.attname) what "
	"FROM pg_attribute o JOIN pg_attribute n ON (n.attrelid, n.attname) = "
	"($1::text::regclass, o.attname) "
	"LEFT JOIN pg_attrdef f ON (f.adrelid, f.adnum) = (o.attrelid, o.attnum) "
	"LEFT JOIN pg_attrdef g ON (g.adrelid, g.adnum) = (n.attrelid, n.attnum), "
	"coalesce(pg_get_expr(g.adbin, g.adrelid), '') declared, LATERAL (VALUES "
	"('NOT NULL', o.attnotnull AND NOT n.attnotnull), "
	"('default', pg_get_expr(f.adbin, f.adrelid) <> declared AND declared NOT LIKE 'nextval(%'), "
	"('type or collation', (o.atttypid, o.atttypmod, o.attcollation) <> "
	"(n.atttypid, n.atttypmod, n.attcollation)), "
	"('storage settings', (o.attstorage, o.attcompression) <> (n.attstorage, n.attcompression)), "
	"('statistics settings', o.attstattarget >= 0 OR o.attoptions IS NOT NULL), "
	"('settings, grants or comment of the sequence', "
	"o.attidentity <> n.attidentity OR (SELECT 1 < count(DISTINCT (seqincrement, seqmin, seqmax, "
	"seqcache, seqcycle, seqstart, relpersistence, obj_description(seqrelid, 'pg_class'))) OR NOT "
	"(max(acl) FILTER (WHERE refobjid = o.attrelid))::aclitem[] <@ "
	"(max(acl) FILTER (WHERE refobjid = n.attrelid))::aclitem[] "
	"FROM pg_sequence JOIN pg_class ON pg_class.oid = seqrelid JOIN pg_depend "
	"ON (classid, objid) = ('pg_class'::regclass, seqrelid), "
	"CAST(coalesce(relacl, acldefault('s', relowner)) AS text) acl WHERE (refobjid, refobjsubid) "
	"IN ((o.attrelid, o.attnum), (n.attrelid, n.attnum)))), "
	"('comment', col_description(o.attrelid, o.attnum) <> '')) s (what, is_lost) "
	"WHERE o.attrelid = $2::text::regclass AND o.attnum > 0 AND is_lost "
	"UNION ALL SELECT what FROM pg_class c, LATERAL (VALUES "
	"('its storage settings', reloptions IS NOT NULL OR reltablespace <> "
	"(SELECT reltablespace FROM pg_class WHERE oid = $1::text::regclass)), "
	"('its TOAST settings', (SELECT reloptions IS NOT NULL FROM pg_class "
	"WHERE oid = c.reltoastrelid)), ('UNLOGGED', relpersistence = 'u'), "
	"('its access method', relam <> (SELECT oid FROM pg_am "
	"WHERE amname = current_setting('default_table_access_method'))), "
	"('FORCE ROW LEVEL SECURITY', relforcerowsecurity), "
	"('its parent table', c.oid IN (SELECT inhrelid FROM pg_inherits)), "
	"('its replica identity', relreplident <> 'd'), "
	"('its owner', relowner <> quote_ident(current_user)::regrole), "
	"('its comment', obj_description(oid, 'pg_class') <> '')) s (what, is_lost) "
	"WHERE oid = $2::text::regclass AND is_lost) lost";

static int check_settings(struct driver_provision *p, const char *from)
{
	const struct pg_result *found;
	int r = handmade_ask(p, settings_sql, (const char *[]){ from, "", "" }, &found);

	if (r || !*pg_text(found, 0, 0))
		return r;
	return cell_refuse(p->call, CELL_FAILED_PRECONDITION,
			   "that would lose %s: remove that, build, and add it again to the table or its partitions",
			   pg_text(found, 0, 0));
}

/* Statements that give TO the grants of FROM. Its partitions get no others. */
static void put_grants(struct strbuf *sql, const char *from, const char *to)
{
	strbuf_put(sql, GRANTS_TRIM_TEXT("SELECT relid, '%s'::regclass FROM pg_partition_tree('%s')"),
		   from, to);
	strbuf_put(
		sql,
		"DECLARE step text; BEGIN FOR step IN SELECT format('GRANT %%s %%s ON %%s TO %%s %%s', "
		"privilege_type, columns, '%s', " GRANTEE_SQL ", CASE WHEN is_grantable THEN "
		"'WITH GRANT OPTION' END) FROM (SELECT '' columns, relacl acl FROM pg_class "
		"WHERE oid = '%s'::regclass UNION ALL SELECT format('(%%I)', attname), attacl "
		"FROM pg_attribute WHERE attrelid = '%s'::regclass AND NOT attisdropped) acls, "
		"aclexplode(acl) WHERE grantee <> quote_ident(current_user)::regrole "
		"LOOP EXECUTE step; END LOOP; END; ",
		to, from, from);
}

/* The new sequence of COLUMN goes on behind the old one, and has no grant that this lacks. */
static void put_counter(struct strbuf *sql, const char *from, const char *to,
			const char *column)
{
	strbuf_put(sql,
		   "DECLARE heir regclass := pg_get_serial_sequence('%s', '%s'); "
		   "former regclass := pg_get_serial_sequence('%s', '%s'); "
		   "BEGIN PERFORM setval(heir, nextval(former), false); " GRANTS_TRIM_TEXT("SELECT heir, former") "END; ",
		   to, column, from, column);
}

/* PostgreSQL has chosen another name for the new sequence, since the old one is there. */
static void put_sequence_name(struct strbuf *sql, const char *from, const char *to,
			      const char *column)
{
	strbuf_put(sql,
		   "EXECUTE (SELECT format('ALTER SEQUENCE %%s RENAME TO " OLD_NAME "_%%s; "
		   "ALTER SEQUENCE %%s RENAME TO %%I', oid::regclass, oid, "
		   "pg_get_serial_sequence('%s', '%s'), relname) FROM pg_class "
		   "WHERE oid = pg_get_serial_sequence('%s', '%s')::regclass); ",
		   to, column, from, column);
}

/* The rows, the counters and the grants of the table FROM. */
static const char *copy_text(const struct driver_provision *p, const char *from,
			     const char *to)
{
	struct strbuf sql = strbuf_new(cell_arena(p->call)), columns = strbuf_new(sql.arena);

	strbuf_put(&sql, "DO $cell$ BEGIN ");
	put_grants(&sql, from, to);
	for (size_t i = 0; i < p->after->n_columns; i++) {
		const struct table_column *declared = p->after->columns[i].told;

		if (!*declared->computed)
			strbuf_put(&columns, "%s\"%s\"", columns.len ? ", " : "",
				   declared->name);
		if (declared->serial)
			put_counter(&sql, from, to, declared->name);
		if (declared->serial && !ddl_has_sequence(declared))
			put_sequence_name(&sql, from, to, declared->name);
	}
	if (!strbuf_text(&columns))
		return NULL;
	strbuf_put(&sql, "INSERT INTO %s (%s) SELECT %s FROM %s; DROP TABLE %s; END $cell$",
		   to, columns.text, columns.text, from, from);
	return strbuf_text(&sql);
}

/* Try the drop before any row is copied, and while errors still have the table's own name. */
static int try_drop(struct driver_provision *p, const char *table)
{
	int r = session_do(p->session, "SAVEPOINT " OLD_NAME);

	r = r ? r
	      : session_do(p->session,
			   table ? cell_macro_printf(p->work, "DROP TABLE %s", table) : NULL);
	if (r &&
	    pg_fault_is(p->session->connection, "2BP01")) /* dependent_objects_still_exist */
		return cell_wrap(cell_error_slot(p->call), r,
				 "drop what depends on it, build, and create that again");
	return r ? r : session_do(p->session, "ROLLBACK TO " OLD_NAME);
}

int provision_partition(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	struct cell_arena *arena = cell_arena(p->call);
	const struct ddl_place aside = { .schema = place.schema, .name = OLD_NAME };
	const char *from = sql_relation(place.schema, OLD_NAME, arena);
	const char *to = sql_relation(place.schema, place.name, arena);
	const bool has_months = table_month_column(p->after->told);
	int r;

	if (partitions_stay(p))
		return 0;
	r = try_drop(p, to);
	r = r ? r : session_do(p->session, from ? ddl_rename(p->after, &aside, arena) : NULL);
	r = r ? r : provision_create(p);
	r = r ? r : check_settings(p, from);
	if (!r && has_months)
		r = partitions_make_for(p->call, p->session->connection, p->after->told, true,
					from);
	r = r ? r : session_do(p->session, copy_text(p, from, to));
	if (r)
		return cell_wrap(cell_error_slot(p->call), r, "partitioning %s", place.name);
	return driver_provision_changed(p, cell_macro_printf(p->work,
							     "partitioned table %s by %s",
							     place.name,
							     has_months ? "month" : "hash"));
}
