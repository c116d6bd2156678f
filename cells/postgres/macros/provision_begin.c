/* A table that the catalog lacks is created, or found to fit one that was there before us. */
#include "provision.h"

#include "../partition.h"

/* "artist_id, name": the columns of KEY, each between two QUOTEs. */
static const char *names_of(struct driver_provision *p, const struct schema_key *key,
			    const char *quote)
{
	struct strbuf sql = strbuf_new(cell_arena(p->call));

	for (size_t i = 0; i < key->n; i++)
		strbuf_put(&sql, "%s%s%s%s", i ? ", " : "", quote,
			   p->after->columns[key->columns[i]].told->name, quote);
	return strbuf_text(&sql);
}

void provision_check_column(struct driver_provision *p, const struct table_column *declared,
			 const struct fact *fact)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	struct cell_arena *arena = cell_arena(p->call);

	if (!fact)
		(void)driver_provision_refuse(
			p, declared->name, "",
			"'%s': table %s.%s exists already, and has no such column",
			declared->name, place.schema, place.name);
	else if (!type_is(declared, &fact->type))
		(void)driver_provision_refuse(
			p, declared->name, "",
			"'%s' is %s in the struct, and %s in table %s.%s", declared->name,
			type_member(declared, arena), fact->type.name, place.schema,
			place.name);
	else if (fact->is_nullable && !declared->nullable && !declared->repeated)
		(void)driver_provision_refuse(
			p, declared->name, "",
			"'%s' may be NULL in table %s.%s: put \"bool has_%s;\" before it",
			declared->name, place.schema, place.name, declared->name);
}

/* Columns that the struct lacks: an inserted row must be able to do without. */
static void adopt_others(struct driver_provision *p, const struct fact *facts, size_t n)
{
	const struct ddl_place place = ddl_place_of(p->after->told);

	for (size_t i = 0; i < n; i++)
		if (schema_column_by_name(p->after, facts[i].name) < 0 &&
		    !facts[i].is_nullable && !facts[i].has_default)
			(void)driver_provision_refuse(
				p, "", "table",
				"table %s.%s has a column '%s' (%s), which the struct lacks; it "
				"can't be NULL and has no default",
				place.schema, place.name, facts[i].name, facts[i].type.name);
}

int provision_has_unique_index(struct driver_provision *p, const struct schema_key *key,
			    bool *ret)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	struct pg_value values[] = { pg_text_value(place.schema), pg_text_value(place.name),
				     pg_text_value("") };
	struct strbuf sql = strbuf_new(cell_arena(p->call));
	const struct pg_result *result;
	int r;

	/* An array as text: names are words of C, without quotes or commas. */
	strbuf_put(&sql, "{");
	for (size_t i = 0; i < key->n; i++)
		strbuf_put(&sql, "%s%s", i ? "," : "",
			   p->after->columns[key->columns[i]].told->name);
	strbuf_put(&sql, "}");
	if (!strbuf_text(&sql))
		return cell_refuse(p->call, -ENOMEM, "a statement");
	values[2] = pg_text_value(strbuf_text(&sql));
	r = pg_do(
		p->call, p->session->connection,
		"SELECT EXISTS (SELECT 1 FROM pg_index i JOIN pg_class t ON t.oid = i.indrelid "
		"JOIN pg_namespace n ON n.oid = t.relnamespace "
		"WHERE n.nspname = $1 AND t.relname = $2 AND i.indisunique AND i.indpred IS NULL "
		"AND i.indexprs IS NULL AND (SELECT array_agg(a.attname::text ORDER BY a.attname::text) "
		"FROM pg_attribute a WHERE a.attrelid = t.oid AND a.attnum = ANY (i.indkey)) = "
		"(SELECT array_agg(c ORDER BY c) FROM unnest($3::text::text[]) AS c))",
		values, 3, &result);
	*ret = !r && pg_integer(result, 0, 0);
	return r;
}

int provision_check_key(struct driver_provision *p, size_t i)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct schema_key *key = &p->after->keys[i];
	bool has;
	int r;

	if (!key->n) {
		(void)driver_provision_refuse(
			p, "", "table",
			"an existing table cannot be used as a single row: it needs a key");
		return 0;
	}
	r = provision_has_unique_index(p, key, &has);
	if (r || has)
		return r;
	(void)driver_provision_refuse(
		p, "", "table",
		"table %s.%s has no %s on (%s); run `ALTER TABLE \"%s\".\"%s\" ADD UNIQUE (%s)`",
		place.schema, place.name, i ? "unique index" : "primary key or unique index",
		names_of(p, key, ""), place.schema, place.name, names_of(p, key, "\""));
	return 0;
}

static int adopt_keys(struct driver_provision *p)
{
	int r = 0;

	for (size_t i = 0; !r && i < p->after->n_keys; i++)
		if (i == 0 || p->after->keys[i].is_unique)
			r = provision_check_key(p, i);
	return r;
}

static int adopt_checks(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	struct migration as_is = { .before = p->after, .after = p->after };
	int r = 0;

	for (size_t i = 0; !r && i < p->after->n_checks; i++) {
		const struct migration_step step = { .kind = MIGRATION_ADD_CHECK,
						     .before = -1,
						     .after = (int)i,
						     .check = p->after->checks[i],
						     .count = MIGRATION_COUNT_VIOLATIONS };
		const char *text =
			ddl_count(&as_is, &step, &place, NULL, cell_arena(p->call));
		const struct pg_result *result;
		int64_t n;

		r = text ? pg_do(p->call, p->session->connection, text, NULL, 0, &result)
			 : cell_refuse(p->call, -ENOMEM, "a statement");
		n = r ? 0 : pg_integer(result, 0, 0);
		if (n)
			(void)driver_provision_refuse(
				p, p->after->told->checks[i].column,
				cell_macro_printf(p->work, "check(%s)",
						  p->after->told->checks[i].text),
				"%lld row%s of table %s.%s violate%s %s", (long long)n,
				n == 1 ? "" : "s", place.schema, place.name,
				n == 1 ? "s" : "", p->after->told->checks[i].text);
	}
	return r;
}

static int adopt_partitions(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct table_partitions partitions = table_partitions_of(p->after->told);
	const uint32_t n_shards = __builtin_bswap32(partitions.n_shards);
	const struct pg_value values[] = {
		pg_text_value(place.schema),
		pg_text_value(place.name),
		pg_text_value(partitions_column(p->after->told, partitions.month)),
		pg_text_value(partitions_column(p->after->told, partitions.hash)),
		{ .bytes = &n_shards, .len = sizeof n_shards, .oid = INT4_OID },
	};
	const struct pg_result *result;
	int r = pg_do(
		p->call, p->session->connection,
		"SELECT 1 FROM to_regclass(format('%I.%I', $1::text, $2::text)) t WHERE CASE "
		"WHEN $3 <> '' THEN pg_get_partkeydef(t) = format('RANGE (%I)', $3) "
		"WHEN $4 <> '' THEN pg_get_partkeydef(t) = format('HASH (%I)', $4) AND "
		"$5 = (SELECT count(*) FROM pg_inherits WHERE inhparent = t) ELSE true END",
		values, 5, &result);

	return r || pg_rows(result)
		       ? r
		       : cell_refuse(p->call, CELL_FAILED_PRECONDITION,
				     PARTITION_FOREIGN_TEXT, place.schema, place.name);
}

static int adopt(struct driver_provision *p, const struct fact *facts, size_t n_facts)
{
	int r;

	for (size_t i = 0; i < p->after->n_columns; i++) {
		const struct table_column *declared = p->after->columns[i].told;

		provision_check_column(p, declared, fact_find(facts, n_facts, declared->name));
	}
	adopt_others(p, facts, n_facts);
	if (p->is_refused)
		return CELL_FAILED_PRECONDITION;
	r = adopt_partitions(p);
	r = r ? r : adopt_keys(p);
	r = r || p->is_refused ? r : adopt_checks(p);
	if (r)
		return r;
	if (p->is_refused)
		return CELL_FAILED_PRECONDITION;
	p->is_adopted = true;
	return 0;
}

/* ---- a new table
 * ------------------------------------------------------------------------------------ */

int provision_create(struct driver_provision *p)
{
	const struct table_partitions partitions = table_partitions_of(p->after->told);
	const struct ddl_place place = ddl_place_of(p->after->told);
	struct cell_arena *arena = cell_arena(p->call);
	const char **texts =
		cell_arena_calloc(arena, ddl_create_bound(p->after), sizeof *texts);
	size_t n = 0;
	int r = texts && ddl_create(p->after, &place, arena, texts, &n)
			? 0
			: cell_refuse(p->call, -ENOMEM, "a statement");

	for (size_t i = 0; !r && i < n; i++)
		r = provision_do(p, texts[i]);
	if (!r && partitions.hash && !partitions.month)
		r = session_do(p->session, partitions_shards_text(p->after->told, arena));
	return r;
}

/*
 * The same table in the same schema, made for another program: whoever was first has it. One
 * that was there before us is everybody's.
 */
static int check_owner(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct pg_value values[] = { pg_text_value(place.schema),
					   pg_text_value(place.name),
					   pg_text_value(p->after->told->store) };
	const struct pg_result *result;
	int r = pg_do(
		p->call, p->session->connection,
		"SELECT store FROM cell.tables WHERE schema = $1 AND name = $2 AND store <> $3 "
		"AND NOT is_adopted LIMIT 1",
		values, 3, &result);

	if (r)
		return r;
	if (!pg_rows(result))
		return 0;
	p->is_refused = true;
	r = cell_provision_refuse(p->work, p->declared, CELL_FAILED_PRECONDITION,
				  "table %s.%s belongs to program '%s'", place.schema,
				  place.name, pg_text(result, 0, 0));
	cell_macro_note(p->work,
			"write [[postgres::table(schema = \"%s\")]] for one of its own, or "
			"shared = \"…\" in both programs",
			p->after->told->store);
	cell_macro_note(p->work, "if the program was renamed, build it on an empty database; "
				 "its deploy moves the table");
	return r;
}

int provision_begin(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	struct fact *facts;
	size_t n;
	int r = provision_check_labels(p) ?: check_owner(p);

	if (r)
		return r;
	r = rename_fence(p->call, p->session->connection, p->after->told, false);
	r = r ? r
	      : catalog_facts(p->call, p->session->connection, place.schema, place.name,
			      &facts, &n);
	if (r)
		return r;
	return n ? adopt(p, facts, n) : provision_create(p);
}
