/*
 * Generated queries give the rows that SQLite gives on a copy of the data: with and without
 * indexes, and inside a transaction. QUERY_SEED and QUERY_COUNT choose others.
 */
#include "query_oracle.h"

#include "chance.h"
#include "test.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

#define N_TABLES 3
#define N_ROWS   30
#define PICK(...)                                                                            \
	((const char *[]){ __VA_ARGS__ })[draw(N_OF(((const char *[]){ __VA_ARGS__ })))]

/* All tables have these columns, and differ in key and indexes. */
static const struct table_column columns[] = {
	COLUMN(1, "id", INT64),
	COLUMN(2, "u", UINT64),
	COLUMN(3, "s", TEXT),
	COLUMN(9, "i", INT32, .nullable = true),
	COLUMN(5, "t", TEXT, .nullable = true),
	COLUMN(6, "d", DOUBLE, .nullable = true),
	COLUMN(7, "f", FLOAT, .nullable = true),
	COLUMN(20, "b", BOOL, .nullable = true),
	COLUMN(4, "y", BYTES, .nullable = true),
};
#define DECLARED                                                                             \
	"id INTEGER, u INTEGER, s TEXT, i INTEGER, t TEXT, d REAL, f REAL, b INTEGER, y BLOB"

static const struct table_index indexes[N_TABLES][4] = {
	{ { "i", NUMBERS(9) },
	  { "t", NUMBERS(5, 6) },
	  { "u", NUMBERS(2, 9, 3) },
	  { "y", NUMBERS(4, 2) } },
	{ { "d", NUMBERS(6) },
	  { "b", NUMBERS(20, 5) },
	  { "id", NUMBERS(1), true },
	  { "f", NUMBERS(7, 9) } },
	{ { "i", NUMBERS(9, 1), true },
	  { "s", NUMBERS(3, 2) },
	  { "t", NUMBERS(5) },
	  { "y", NUMBERS(4) } },
};
static const struct table_index keys[N_TABLES] = { { NUMBERS(1) },
						   { NUMBERS(3, 1) },
						   { NUMBERS(2, 1) } };
static const char *const names[N_TABLES] = { "p", "q", "r" }, *const orders[N_TABLES] = {
	"", "s", "u"
};

/* CHANGING has the indexes too. It has the same rows only after the writes of `changes`. */
enum { BARE, INDEXED, CHANGING, N_STORES };
static const char *const stores[N_STORES] = { "bare", "indexed", "changing" };
static struct table_table tables_of[N_STORES][N_TABLES];
static struct table_write changed_rows[2 * N_TABLES * N_ROWS];
static struct table_commit_request changes = { .writes = changed_rows };

/* ---- data ---- */

static struct value value_draw(const struct table_column *column, int row)
{
	static const double reals[] = { -2.5, -1, -0.0, 0, 0.5, 1, 2, 2.5, 3, 1024 };
	static const struct cell_bytes blobs[] = {
		{ .at = (const uint8_t *)"", .len = 0 },
		{ .at = (const uint8_t *)"\0", .len = 1 },
		{ .at = (const uint8_t *)"\0\1", .len = 2 },
		{ .at = (const uint8_t *)"a", .len = 1 },
		{ .at = (const uint8_t *)"\xff", .len = 1 },
		{ .at = (const uint8_t *)"long enough\0to be deferred", .len = 26 },
	};
	struct value value = { .kind = value_kind_of(column->type) };
	const char *word = PICK("", "a", "A", "ab", "aB", "a b", "b", "1", "01", "2", "10",
				"2.5", "é", "я", "\x7f", "a text that is deferred",
				"A text that is deferred", "1.00000000000000000");
	size_t blob = draw(N_OF(blobs));

	if (column->nullable && draw_percent(20))
		return (struct value){ .kind = VALUE_NULL };
	switch (value.kind) {
	case VALUE_BOOL: value.boolean = draw(2); break;
	case VALUE_INT:
		value.integer = column->number == 1 ? row - 8 : (int)draw(9) - 3;
		if (column->number == 1 && row < 2)
			value.integer = row ? INT64_MAX : INT64_MIN;
		break;
	case VALUE_UINT:
		value.natural = draw_percent(5) ? INT64_MAX - draw(2) : draw(6);
		break;
	case VALUE_REAL: value.real = reals[draw(N_OF(reals))]; break;
	case VALUE_TEXT: value.bytes = (const uint8_t *)word, value.len = strlen(word); break;
	default: value.bytes = blobs[blob].at, value.len = blobs[blob].len;
	}
	return value;
}

static void value_bind(sqlite3_stmt *insert, int i, const struct value *value)
{
	if (value->kind == VALUE_REAL)
		sqlite3_bind_double(insert, i, value->real);
	else if (value->kind == VALUE_TEXT)
		sqlite3_bind_text(insert, i, (const char *)value->bytes, (int)value->len,
				  NULL);
	else if (value->kind == VALUE_BYTES)
		sqlite3_bind_blob(insert, i, value->bytes, (int)value->len, NULL);
	else if (value->kind != VALUE_NULL)
		sqlite3_bind_int64(insert, i,
				   value->kind == VALUE_BOOL ? value->boolean
							     : value->integer);
}

static struct cell_bytes row_draw(const struct schema *schema, int row, struct value *values)
{
	uint8_t *bytes = cell_arena_alloc(&base.arena, 256);

	for (size_t i = 0; i < N_OF(columns); i++)
		values[i] = value_draw(&columns[i], row);
	return (struct cell_bytes){
		.at = bytes, .len = (size_t)(row_encode(schema, values, bytes) - bytes)
	};
}

static void change_add(size_t t, enum table_write_kind kind, struct cell_bytes row)
{
	changed_rows[changes.n_writes++] = (struct table_write){
		.table = (uint32_t)t, .kind = kind, .n_row = row.len, .row = row.at
	};
}

static void table_fill(size_t t)
{
	struct cell_bytes body =
		message_encode(&base.arena, &table_table_type, &tables_of[BARE][t]);
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct base_write writes[N_STORES * N_ROWS];

	BASE_OK(&base, schema_new(&schema, body.at, body.len, &base.err));
	ck_assert(!sqlite3_exec(copy, text("CREATE TABLE %s(" DECLARED ")", names[t]), NULL,
				NULL, NULL));
	for (int row = 0; row < N_ROWS; row++) {
		struct value values[N_OF(columns)];
		struct cell_bytes encoded = row_draw(schema, row, values);
		struct base_write *write = &writes[N_STORES * (size_t)row];
		sqlite3_stmt *insert;

		sqlite3_prepare_v2(copy,
				   text("INSERT INTO %s VALUES(?,?,?,?,?,?,?,?,?)", names[t]),
				   -1, &insert, NULL);
		for (size_t i = 0; i < N_OF(columns); i++)
			value_bind(insert, (int)i + 1, &values[i]);
		ck_assert_int_eq(sqlite3_step(insert), SQLITE_DONE);
		sqlite3_finalize(insert);
		for (int store = 0; store < N_STORES; store++)
			write[store] =
				(struct base_write){ &tables_of[store][t],
						     TABLE_WRITE_KIND_INSERT, encoded };
		if (draw(2))
			continue;
		write[CHANGING].row = row_draw(schema, row, values);
		change_add(t, TABLE_WRITE_KIND_DELETE, write[CHANGING].row);
		change_add(t, TABLE_WRITE_KIND_PUT, encoded);
	}
	BASE_OK(&base, base_commit(&base, writes, N_OF(writes)));
}

static void tables_fill(uint64_t seed)
{
	draw_state = seed;
	BASE_OK(&base, library_load(&base.err));
	ck_assert(!sqlite3_open(":memory:", &copy));
	for (size_t t = 0; t < N_TABLES; t++) {
		for (int store = 0; store < N_STORES; store++) {
			struct table_table *table = &tables_of[store][t];

			*table = (struct table_table){ stores[store], names[t], N_OF(columns),
						       columns, .key = &keys[t] };
			table->indexes = indexes[t];
			table->n_indexes = store == BARE ? 0 : N_OF(indexes[t]);
			BASE_OK(&base, base_alter(&base, table, false, NULL));
		}
		table_fill(t);
	}
}

/* ---- queries: the tables of one are called x0, x1 and so on ---- */

static const char *column_of(unsigned alias)
{
	return text("x%u.%s", alias, columns[draw(N_OF(columns))].name);
}

/* Mostly of the type of COLUMN. */
static const char *literal(const char *column)
{
	char kind = draw_percent(15) ? "isy"[draw(3)] : column[3];

	if (draw_percent(4))
		return "NULL";
	if (kind == 's' || kind == 't')
		return PICK("''", "'a'", "'A'", "'ab'", "'b'", "'1'", "'2'", "' 2'", "'2.5'",
			    "'-1e0'", "'1x'", "'a text that is deferred'", "'é'", "'z'",
			    "'a' || char(0)", "printf('%.600c', 'a')");
	if (kind == 'y')
		return PICK("x''", "x'00'", "x'0001'", "x'61'", "x'ff'", "x'ffff'");
	return PICK("0", "1", "2", "3", "-1", "-3", "5", "12", "0.5", "2.5", "-2.5", "-0.0",
		    "2.0", "1e30", "-1e30", "9223372036854775807", "9223372036854775806",
		    "9223372036854775807.0", "-9223372036854775807 - 1", "4294967296",
		    "-9223372036854775808.0", "-0.5", "true");
}

static const char *compare(void)
{
	return PICK("=", "=", "=", "<", "<=", ">", ">=", "IS", "<>", "IS NOT");
}

/* Two columns, mostly of one name. */
static const char *link_of(unsigned alias, unsigned other)
{
	const char *column = column_of(alias);

	return text("%s %s %s", column, draw_percent(75) ? "=" : compare(),
		    draw_percent(65) ? text("x%u%s", other, column + 2) : column_of(other));
}

static const char *condition(unsigned first, unsigned n, unsigned depth)
{
	unsigned alias = first + (unsigned)draw(n), inner = first + n;
	const char *column = column_of(alias), *a = literal(column), *b = literal(column), *c;
	const char *table = names[draw(N_TABLES)];

	switch (draw(depth ? 18 : 10)) {
	case 0: return text("%s BETWEEN %s AND %s", column, a, b);
	case 1:
		return text("%s %s (%s, %s, %s)", column, PICK("IN", "IN", "NOT IN"), a, b,
			    literal(column));
	case 2: return text("%s %s", column, PICK("IS NULL", "IS NOT NULL"));
	case 3:
		return text("%s %s %s COLLATE %s", column, compare(), a,
			    PICK("NOCASE", "RTRIM"));
	case 4: return text("%s %s", column, PICK("LIKE 'a%'", "GLOB 'a*'", "LIKE '_'"));
	case 5:
		c = column_of(alias);
		return text("(%s, %s) %s (%s, %s)", column, c, compare(), a, literal(c));
	case 6: return text("%s = CAST(%s AS %s)", column, a, PICK("INTEGER", "TEXT"));
	case 10 ... 14:
		a = condition(first, n, depth - 1);
		b = condition(first, n, depth - 1);
		return text("(%s %s %s)", a, PICK("AND", "AND", "OR", "OR", "AND NOT"), b);
	case 15:
		a = link_of(inner, alias);
		return text("%s (SELECT 1 FROM %s x%u WHERE %s)",
			    PICK("EXISTS", "NOT EXISTS"), table, inner, a);
	case 16:
		c = draw_percent(60) ? column : column_of(inner);
		return text("%s IN (SELECT x%u%s FROM %s x%u WHERE %s)", column, inner, c + 2,
			    table, inner, condition(inner, 1, 0));
	case 17:
		a = link_of(inner, alias);
		return text("%s %s (SELECT %s(x%u%s) FROM %s x%u WHERE %s)", column,
			    compare(), PICK("min", "max"), inner, column + 2, table, inner,
			    a);
	default: return text("%s %s %s", column, compare(), a);
	}
}

/* *ret_is_ordered: only one order of its rows is right. */
static const char *query(bool *ret_is_ordered)
{
	unsigned n = 1 + draw_percent(50) + draw_percent(10);
	size_t table = draw(N_TABLES);
	const char *from = text("%s x0", names[table]), *a, *b, *way = PICK("", " DESC");

	for (unsigned i = 1; i < n; i++) {
		a = PICK("JOIN", "JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN",
			 "FULL JOIN");
		b = link_of(i, (unsigned)draw(i));
		from = text("%s %s %s x%u ON %s", from, a, names[draw(N_TABLES)], i, b);
	}
	if (draw_percent(85))
		from = text("%s WHERE %s", from, condition(0, n, (unsigned)draw(3)));
	a = column_of(0);
	b = column_of((unsigned)draw(n));
	*ret_is_ordered = true;
	switch (draw(9)) {
	case 0:
		return text(
			"SELECT %s, count(*), min(%s), total(x0.i) FROM %s GROUP BY 1 ORDER BY 1%s",
			a, b, from, way);
	case 1: return text("SELECT count(%s), max(%s) FROM %s", a, b, from);
	case 2: return text("SELECT %s(%s) FROM %s", PICK("min", "max"), a, from);
	case 3:
		return text("SELECT DISTINCT %s, %s FROM %s ORDER BY 1%s, 2%s", a, b, from,
			    way, PICK("", " DESC"));
	case 4:
		/* The order of an index, then of the key. */
		a = PICK("", "x0.i, ", "x0.t, x0.d, ", "x0.u, x0.i, x0.s, ", "x0.d, ",
			 "x0.b, x0.t, ", "x0.s, ", "x0.y, ");
		a = text("%s%s%s%sx0.id", a, *orders[table] ? "x0." : "", orders[table],
			 *orders[table] ? ", " : "");
		b = "";
		for (unsigned i = 1, commas = 0;
		     a[commas] || (b = text("%s%u%s", b, i, way), false); commas++)
			if (a[commas] == ',')
				b = text("%s%u%s, ", b, i++,
					 draw_percent(5) ? " DESC NULLS FIRST" : way);
		return text("SELECT %s FROM %s ORDER BY %s LIMIT 12 OFFSET %u", a, from, b,
			    (unsigned)draw(3));
	case 5:
	case 6:
		/* Whole rows are sorted. The ids break all ties. */
		a = draw(2) ? text("%s%s, ", PICK(a, b, "other", "length(other)"), way) : "";
		for (unsigned i = 0; i < n; i++)
			a = text("%s%sx%u.id%s", a, i ? ", " : "", i, way);
		return text("SELECT x0.*, %s AS other FROM %s ORDER BY %s %s", b, from, a,
			    PICK("", "LIMIT 7"));
	}
	*ret_is_ordered = false;
	return text("SELECT %s, %s FROM %s", draw(2) ? "x0.*" : a, b, from);
}

/* ---- comparing ---- */

/* A hash of the lines, in their order or in any. SQLite's own tables do not keep -0.0. */
static uint64_t hash_of(const char *rows, bool is_ordered)
{
	uint64_t all = 0, line = 0;

	for (; *rows; rows++) {
		if (strncmp(rows, "-0r", 3) != 0)
			line = chance_bits(&(uint64_t){ line + (uint8_t)*rows });
		if (*rows == '\n' && !is_ordered)
			all += line, line = 0;
	}
	return all + line;
}

TEST_DEFAULTS(.before = asked_setup, .after = asked_teardown, .timeout_s = 240);

/* Returns whether SQL finds rows. Adds to ROWS_READ, which has a count for each store. */
static bool assert_as_sqlite(const char *sql, bool is_ordered, uint64_t *rows_read)
{
	const char *expected = expected_of(sql);

	for (int store = 0; store < N_STORES; store++) {
		struct asked asked = { .in.joined = store == CHANGING ? &changes : NULL };

		ck_assert_msg(!asked_run(&asked, context.call, tables_of[store], N_TABLES,
					 sql),
			      "%s: %s", sql, cell_error(context.call)->text);
		ck_assert_msg(hash_of(asked.text.text, is_ordered) ==
				      hash_of(expected, is_ordered),
			      "%s: %s\ngives\n%.600sand not\n%.600s", stores[store], sql,
			      asked.text.text, expected);
		rows_read[store] += asked.rows_read;
	}
	return *expected;
}

TEST(generated_queries_give_the_rows_of_sqlite)
{
	unsigned count = (unsigned)strtoul(getenv("QUERY_COUNT") ?: "2000", NULL, 10),
		 n_filled = 0;
	uint64_t rows_read[N_STORES] = { 0 };

	tables_fill(strtoull(getenv("QUERY_SEED") ?: "1", NULL, 10));
	for (unsigned i = 0; i < count; i++) {
		struct cell_arena_mark mark = cell_arena_mark(&base.arena);
		bool is_ordered;
		const char *sql = query(&is_ordered);

		n_filled += assert_as_sqlite(sql, is_ordered, rows_read);
		cell_arena_rewind(&base.arena, mark);
	}
	/* The queries find rows, and use the indexes. */
	ck_assert_uint_gt(n_filled, count * 2 / 3);
	ck_assert_uint_lt(rows_read[INDEXED], rows_read[BARE] * 9 / 10);
	sqlite3_close(copy);
}

TEST(an_index_that_has_a_part_of_the_key_needs_no_sort)
{
	uint64_t rows_read[N_STORES] = { 0 };

	tables_fill(1);
	ck_assert(assert_as_sqlite("SELECT * FROM r ORDER BY s, u, id LIMIT 3", true,
				   rows_read));
	ck_assert_uint_eq(rows_read[INDEXED], 3);
	sqlite3_close(copy);
}

/* Most of them use a column in a way that SQLite's authorizer does not hear of. */
TEST(a_value_that_is_used_is_not_deferred)
{
	static const char *const statements[] = {
		"SELECT s, id FROM p ORDER BY s, id",
		"SELECT * FROM p ORDER BY \"S\", id",
		"SELECT s, id FROM p ORDER BY 1, id",
		"SELECT s, id FROM p ORDER BY (+1) COLLATE NOCASE, id",
		"SELECT s AS a, s AS b FROM p ORDER BY b, id",
		"SELECT s AS \"a\"\"b\" FROM p ORDER BY [a\"b], id",
		"SELECT s AS a FROM p WHERE a > 'B' ORDER BY id",
		"SELECT s AS a FROM p WHERE EXISTS (SELECT 1 FROM q WHERE t = a) ORDER BY id",
		"SELECT s, length(s) FROM p ORDER BY id",
		"SELECT DISTINCT s, id < 0 AS low FROM p WHERE id >= 0 ORDER BY low",
		"SELECT s, 0 AS z FROM p UNION SELECT t, 0 FROM q ORDER BY z",
		"SELECT s, count(*) AS n FROM p GROUP BY 1 ORDER BY n, min(id)",
		"SELECT s, rank() OVER (ORDER BY i) FROM p ORDER BY id",
		"SELECT p.s AS a FROM p JOIN q USING (s) ORDER BY p.id, q.id",
		"SELECT s FROM p NATURAL JOIN (SELECT 'a text that is deferred' [s]) ORDER BY id",
		"SELECT s, length(s) FROM (SELECT * FROM p) ORDER BY id",
		"SELECT p.s, length(p.s) FROM r JOIN (p JOIN q USING (id)) USING (id) ORDER BY id",
		"WITH w AS (SELECT * FROM p) SELECT s, length(s) FROM w ORDER BY id",
		"SELECT (SELECT s AS a FROM q ORDER BY a DESC) FROM p ORDER BY id",
		"SELECT s, (SELECT count(*) FROM q WHERE i = p.i) FROM p ORDER BY i, id",
		/* More values than can be deferred. */
		"SELECT a.s, b.y FROM p a, q b, r c ORDER BY c.id, b.id, a.id",
	};
	uint64_t rows_read[N_STORES] = { 0 };

	tables_fill(1);
	for (size_t i = 0; i < N_OF(statements); i++)
		ck_assert(assert_as_sqlite(statements[i], !strstr(statements[i], "DISTINCT"),
					   rows_read));
	sqlite3_close(copy);
}

/* ---- enums, times and uuids: the copy has them as text, as people write them ---- */

#define UUID "0199c3f2-0000-4000-8000-00000000000"

static const struct table_enum_value statuses[] = { { "OPEN", 0 },
						    { "PAID", 1 },
						    { "SENT", 5 } };
static const struct table_column sale_columns[] = {
	COLUMN(1, "id", INT64),
	COLUMN(2, "status", ENUM, .n_values = N_OF(statuses), .values = statuses),
	COLUMN(3, "made", TIME),
	COLUMN(4, "ref", BYTES, .length = 16, .fixed = true),
};
static const struct table_index sale_indexes[] = { { "status", NUMBERS(2) },
						   { "made", NUMBERS(3) },
						   { "ref", NUMBERS(4) } };
static const struct table_table sale = {
	"shop",       "sale", N_OF(sale_columns),
	sale_columns, KEY(1), .n_indexes = N_OF(sale_indexes),
	sale_indexes
};

static void sales_fill(void)
{
	struct cell_bytes body = message_encode(&base.arena, &table_table_type, &sale);
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct base_write writes[N_ROWS];

	BASE_OK(&base, library_load(&base.err));
	BASE_OK(&base, schema_new(&schema, body.at, body.len, &base.err));
	BASE_OK(&base, base_alter(&base, &sale, false, NULL));
	ck_assert(!sqlite3_open(":memory:", &copy));
	expected_of("CREATE TABLE sale(id INTEGER, status TEXT, made TEXT, ref TEXT)");
	for (int row = 0; row < N_ROWS; row++) {
		const uint8_t ref[16] = {
			0x01, 0x99, 0xc3, 0xf2, [6] = 0x40, [8] = 0x80, [15] = row % 4
		};
		long long seconds =
			1577880000 + (row / 2 - 3) * 9 * 86400; /* around 2020-01-01 */
		const struct value values[] = {
			{ VALUE_INT, .integer = row },
			{ VALUE_INT, .integer = statuses[row % 3].number },
			{ VALUE_INT, .integer = seconds * 1000000 },
			{ VALUE_BYTES, .bytes = ref, .len = sizeof ref }
		};
		uint8_t *bytes = cell_arena_alloc(&base.arena, 256);
		size_t len = (size_t)(row_encode(schema, values, bytes) - bytes);

		writes[row] = (struct base_write){ &sale,
						   TABLE_WRITE_KIND_INSERT,
						   { .at = bytes, .len = len } };
		expected_of(text(
			"INSERT INTO sale VALUES(%d, '%s', datetime(%lld, 'unixepoch'), '" UUID
			"%d')",
			row, statuses[row % 3].name, seconds, row % 4));
	}
	BASE_OK(&base, base_commit(&base, writes, N_ROWS));
}

static const char *everyday_value(const char *column)
{
	if (strcmp(column, "status") == 0)
		return PICK("'OPEN'", "'PAID'", "'SENT'");
	if (strcmp(column, "ref") == 0)
		return text("'" UUID "%u'", (unsigned)draw(5));
	return PICK("'2020-01-01 12:00:00'", "'2020-02-01'", "'2020-03'", "'2020'",
		    "date('now', '-1 year')", "CURRENT_TIMESTAMP",
		    "datetime('2020-03-01', '-30 days')", "date('2020-01-10') || ' 12:00:00'",
		    "strftime('%Y-%m-01', '2020-02-20')");
}

static const char *everyday_condition(void)
{
	const char *column = PICK("status", "made", "ref");
	const char *a = everyday_value(column), *b = everyday_value(column);

	column = PICK(column, column, text("s.%s", column), text("\"%s\"", column),
		      text("(%s)", column), text("coalesce(%s, NULL)", column),
		      text("(SELECT max(%s) FROM sale WHERE id <= s.id)", column),
		      text("CASE WHEN id > 3 THEN %s END", column));
	switch (draw(9)) {
	case 0: return text("%s %s (%s, %s)", column, PICK("IN", "NOT IN"), a, b);
	case 1: return text("%s %s %s AND %s", column, PICK("BETWEEN", "NOT BETWEEN"), a, b);
	case 2: return text("CASE %s WHEN %s THEN 1 WHEN %s THEN 0 END", column, a, b);
	case 3: return text("%s%s%s", a, PICK("=", "!=", "<=", " IS DISTINCT FROM "), column);
	case 4: return text("(%s, id) > (%s, 7)", column, a);
	case 5:
		return PICK("date(made) = '2020-01-01'", "strftime('%Y', s.made) = '2020'",
			    "made LIKE '2020-01%'", "substr(made, 1, 7) = '2020-02'",
			    "julianday('2020-03-01') - julianday(made) > 30",
			    "date(made, 'start of month') = '2020-01-01'");
	default: return text("%s %s /* it's */ %s", column, compare(), a);
	}
}

static const char *everyday_query(void)
{
	const char *from = PICK(
		"sale s", "sale AS s", "(SELECT * FROM sale) s",
		"(WITH t(id, a, b, c) AS (SELECT * FROM sale) SELECT id, a status, b AS made, c ref FROM t) s",
		"(SELECT * FROM sale UNION ALL SELECT x.* FROM sale x) s");
	const char *test = everyday_condition();

	if (draw_percent(40))
		test = text("%s %s %s", test, PICK("AND", "OR", "AND NOT"),
			    everyday_condition());
	switch (draw(6)) {
	case 0: return text("SELECT sum(CASE WHEN %s THEN 1 ELSE 0 END) FROM %s", test, from);
	case 1: return text("SELECT count(*) FILTER (WHERE %s) FROM %s", test, from);
	case 2:
		return text(
			"SELECT date(made), count(*) FROM %s WHERE %s GROUP BY date(made) ORDER BY 1",
			from, test);
	case 3: return text("SELECT count(*) FROM (SELECT 1) LEFT JOIN %s ON %s", from, test);
	case 4: return text("SELECT id FROM %s ORDER BY %s DESC, id", from, test);
	default: return text("SELECT id FROM %s WHERE %s ORDER BY id", from, test);
	}
}

TEST(everyday_queries_give_the_right_rows_as_advised)
{
	unsigned count = (unsigned)strtoul(getenv("QUERY_COUNT") ?: "400", NULL, 10);

	draw_state = strtoull(getenv("QUERY_SEED") ?: "1", NULL, 10);
	sales_fill();
	for (unsigned i = 0; i < count; i++) {
		struct cell_arena_mark mark = cell_arena_mark(&base.arena);
		const char *sql = everyday_query(), *rows = rows_as_advised(&sale, 1, sql);

		ck_assert_msg(strcmp(rows, expected_of(sql)) == 0, "%s\ngives\n%.600s", sql,
			      rows);
		cell_arena_rewind(&base.arena, mark);
	}
	sqlite3_close(copy);
}

TEST(a_time_in_another_unit_is_right_as_advised)
{
	static const char *const conditions[] = {
		"made < unixepoch('2020-01-01')",
		"made < strftime('%s', '2020-01-02') - 86400",
		"made < julianday('2020-01-01')",
		"unixepoch('2020-01-01') - made > 0",
		"made / 1000000 < strftime('%s', '2020-01-01')",
		"made / 1000000 < '2020-01-01'",
		"date(made / 1000000) < '2020-01-01'",
		"date(made, 'unixepoch') < '2020-01-01'",
		"CAST(made AS DATE) < '2020-01-01'",
	};

	sales_fill();
	for (size_t i = 0; i < N_OF(conditions); i++)
		ck_assert_msg(
			strcmp(rows_as_advised(&sale, 1,
					       text("SELECT count(*) FROM sale WHERE %s",
						    conditions[i])),
			       "6\n") == 0,
			"%s", conditions[i]);
	sqlite3_close(copy);
}

TEST(only_wrong_comparisons_are_refused)
{
	static const char *const cases[][2] = {
		{ "status = 'paid'", "0 for OPEN, 1 for PAID, 5 for SENT" },
		{ "status LIKE 'PA%'", "1 for PAID" },
		{ "lower(status) = 'paid'", "compare it with a number" },
		{ "CAST(made AS TEXT) LIKE '2020%'", "compare it with a number" },
		{ "made > CURRENT_DATE - 7", "'-7 days'" },
		{ "made > CAST('2020-01-01' AS timestamp)", "datetime('2020-01-01')" },
		{ "ref = 'abc'", "32 hexadecimal digits" },
		{ "ref LIKE '0199%'", "hex(ref)" },
		{ "CAST(ref AS TEXT) = '" UUID "1'", "CAST(x'0199c3f2" },
		{ "status IN ('1')", NULL },
		{ "coalesce(made, 'never') <> 'never'", NULL },
		{ "made < strftime('%s', 'now') || '000000'", NULL },
		{ "made / 1000000 < unixepoch() - 5", NULL },
		{ "CASE status WHEN 1 THEN 'PAID' END = 'PAID'", NULL },
		{ "EXISTS (SELECT 1 FROM (SELECT 'PAID' status) WHERE status = 'PAID')",
		  NULL },
		{ "EXISTS (WITH sale(made) AS (VALUES ('2020-01-01')) SELECT date(made) FROM sale)",
		  NULL },
		{ "EXISTS (SELECT status AS value FROM json_each('[\"a\"]') WHERE value = 'a')",
		  NULL },
	};
	struct asked asked = { 0 };

	sales_fill();
	for (size_t i = 0; i < N_OF(cases); i++) {
		int r = asked_run(&asked, context.call, &sale, 1,
				  text("SELECT id FROM sale WHERE %s", cases[i][0]));

		if (cases[i][1])
			ck_assert_msg(r == CELL_INVALID_ARGUMENT &&
					      strstr(cell_error(context.call)->text,
						     cases[i][1]),
				      "%s", cases[i][0]);
		else
			ck_assert_msg(r == 0 && asked.n_rows, "%s", cases[i][0]);
	}
	sqlite3_close(copy);
}

TEST(an_enumerator_in_a_text_parameter_is_refused)
{
	static const struct table_column type = COLUMN(1, "status", TEXT);
	struct asked asked = { .in = { .parameter_types = &type,
				       .n_parameter_types = 1,
				       .parameters = (const uint8_t *)"\x0a\x04PAID",
				       .n_parameters = 6 } };

	sales_fill();
	ck_assert_int_eq(asked_run(&asked, context.call, &sale, 1,
				   "SELECT id FROM sale WHERE status IN (0, $1)"),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(
		cell_error(context.call)->text,
		"$1 is text, and is compared with sale.status: pass an enum's number");
	ck_assert_int_eq(asked_run(&asked, context.call, &sale, 1,
				   "SELECT id FROM sale WHERE $1 = 'PAID' OR status = $1"),
			 0);
	sqlite3_close(copy);
}
