/*
 * A shop's reports, as people write them. Each gives the right rows, or is refused with the
 * spelling that works. The copy has enums, times and uuids as text.
 */
#include "query_oracle.h"

#include "test.h"

#include <cell/internal/rfc3339.h>

#define UUID    "0199c3f2-0000-4000-8000-00000000000"
#define N_SALES 30

static const struct table_enum_value statuses[] = { { "OPEN", 0 },
						    { "PAID", 1 },
						    { "SENT", 5 } };
static const struct table_enum_value refunds[] = { { "NONE", 0 }, { "OPEN", 1 } };
static const struct table_column sale_columns[] = {
	COLUMN(1, "id", INT64),
	COLUMN(2, "buyer", INT64),
	COLUMN(3, "cents", INT64),
	COLUMN(4, "gift", BOOL),
	COLUMN(5, "status", ENUM, .n_values = N_OF(statuses), .values = statuses),
	COLUMN(6, "refund", ENUM, .n_values = N_OF(refunds), .values = refunds),
	COLUMN(7, "ref", BYTES, .length = 16, .fixed = true),
	COLUMN(8, "made", TIME),
	COLUMN(9, "sent", TIME, .nullable = true),
	COLUMN(10, "placed", INT64, .fallback = "now()"),
	COLUMN(11, "until", INT64),
	COLUMN(12, "edited", INT64), /* microseconds */
	COLUMN(13, "seen", INT64),   /* seconds */
};
static const struct table_column person_columns[] = {
	COLUMN(1, "buyer", INT64), COLUMN(2, "name", TEXT),     COLUMN(3, "since", TEXT),
	COLUMN(4, "stage", TEXT),  COLUMN(5, "last_ref", TEXT), COLUMN(6, "badge", BYTES),
};
static const struct table_index indexes[] = { { "made", NUMBERS(8) },
					      { SCHEMA_EXPIRES, NUMBERS(11) } };
static const struct table_table tables[] = {
	{ "shop", "sale", N_OF(sale_columns), sale_columns, KEY(1),
	  .n_indexes = N_OF(indexes), indexes },
	{ "shop", "person", N_OF(person_columns), person_columns, .key = KEY(1) },
};

static const char *time_literal(long long seconds)
{
	char out[TEXT_TIME_SIZE];

	return text("\"%s\"", time_print(out, seconds * 1000000));
}

static struct base_write sale_make(int id)
{
	long long made = 1577880000 + (id / 2 - 3) * 9 * 86400; /* around 2020-01-01 12:00 */
	long long sent = made + id * 20000, until = made + 36525LL * 86400;
	const char *status = statuses[id % 3].name, *refund = refunds[id % 2].name;
	const char *made_us = text("%lld000000", made),
		   *date = text("datetime(%lld, 'unixepoch')", made);
	const char *gift = id % 5 ? "false" : "true";
	bool is_sent = id % 3 == 2;

	expected_of(text(
		"INSERT INTO sale VALUES(%d, %d, %d, %s, '%s', '%s', '" UUID "%d', %s, "
		"iif(%d, datetime(%lld, 'unixepoch'), NULL), %s, datetime(%lld, 'unixepoch'), %s, %s)",
		id, id % 4, id * 137, gift, status, refund, id % 7, date, is_sent, sent, date,
		until, date, date));
	return (struct base_write){
		&tables[0], TABLE_WRITE_KIND_PUT,
		base_row(&base, &tables[0], "id", text("%d", id), "buyer", text("%d", id % 4),
			 "cents", text("%d", id * 137), "gift", gift, "status", status,
			 "refund", refund, "ref", text("0x0199c3f2000040008000%012d", id % 7),
			 "made", time_literal(made), "placed", made_us, "until",
			 text("%lld000000", until), "edited", made_us, "seen",
			 text("%lld", made), is_sent ? "sent" : NULL, time_literal(sent),
			 NULL)
	};
}

static struct base_write person_make(int id, const char *name)
{
	expected_of(text("INSERT INTO person VALUES(%d, '%s', '2020-0%d-01', 'PAID', '" UUID
			 "1')",
			 id, name, id));
	return (struct base_write){ &tables[1], TABLE_WRITE_KIND_PUT,
				    base_row(&base, &tables[1], "buyer", text("%d", id),
					     "name", text("\"%s\"", name), "since",
					     text("\"2020-0%d-01\"", id), "stage", "\"PAID\"",
					     "last_ref", "\"" UUID "1\"", "badge",
					     text("0x0f0%d", id), NULL) };
}

static void setup(void)
{
	struct base_write writes[N_SALES + 2];

	asked_setup();
	BASE_OK(&base, library_load(&base.err));
	BASE_OK(&base, base_alter(&base, &tables[0], false, NULL));
	BASE_OK(&base, base_alter(&base, &tables[1], false, NULL));
	ck_assert(!sqlite3_open(":memory:", &copy));
	expected_of(
		"CREATE TABLE sale(id INT, buyer INT, cents INT, gift INT, status, refund, ref, "
		"made, sent, placed, until, edited, seen)");
	expected_of("CREATE TABLE person(buyer INT, name, since, stage, last_ref)");
	for (int i = 0; i < N_SALES; i++)
		writes[i] = sale_make(i);
	writes[N_SALES] = person_make(1, "Ada");
	writes[N_SALES + 1] = person_make(2, "Bob");
	BASE_OK(&base, base_commit(&base, writes, N_OF(writes)));
}

static void teardown(void)
{
	sqlite3_close(copy);
	asked_teardown();
}

/* SQL is a statement, or a condition on sales. */
static const char *statement_of(const char *sql)
{
	if (starts_with(sql, "SELECT") || starts_with(sql, "WITH"))
		return sql;
	return text("SELECT id FROM sale WHERE %s ORDER BY id", sql);
}

/* Its rows, or its error. */
static const char *ask(struct asked *asked, const char *sql)
{
	int r = asked_run(asked, context.call, tables, N_OF(tables), statement_of(sql));

	if (r == 0)
		return asked->text.text;
	ck_assert_int_eq(r, CELL_INVALID_ARGUMENT);
	return cell_error(context.call)->text;
}

/* Print each case that fails, so that one run shows them all. */
static bool has_failed(bool is_right, const char *sql, const char *got)
{
	if (!is_right)
		(void)fprintf(stderr, "%s\ngives %.400s\n", sql, got);
	return !is_right;
}

/* A case has the statement. If the copy needs another spelling, that follows. */
static void rows_check(const char *const cases[][2], size_t n, bool takes_advice)
{
	unsigned n_failed = 0;

	for (size_t i = 0; i < n; i++) {
		const char *sql = statement_of(cases[i][0]);
		const char *expected = expected_of(statement_of(cases[i][1] ?: sql));
		const char *rows = takes_advice ? rows_as_advised(tables, N_OF(tables), sql)
						: ask(&(struct asked){ 0 }, sql);

		n_failed += has_failed(*expected && strcmp(rows, expected) == 0, sql, rows);
	}
	ck_assert_uint_eq(n_failed, 0);
}

static void advised_check(const char *const cases[][2], size_t n)
{
	rows_check(cases, n, true);
}

static void accepted_check(const char *const cases[][2], size_t n)
{
	rows_check(cases, n, false);
}

/* A case has the statement, and a part of its error. */
static void refused_check(const char *const cases[][2], size_t n)
{
	unsigned n_failed = 0;

	for (size_t i = 0; i < n; i++) {
		const char *error = ask(&(struct asked){ 0 }, cases[i][0]);

		n_failed += has_failed(strstr(error, cases[i][1]), cases[i][0], error);
	}
	ck_assert_uint_eq(n_failed, 0);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 240);

TEST(mixed_types_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "coalesce(sent, '9999-12-31') > '2020-02-01'" },
		{ "coalesce(sent, '1970-01-01') < made" },
		{ "coalesce(sent, 'never') < '2020-02-01'" },
		{ "coalesce(sent, edited) > '2020-02-01'" },
		{ "ifnull(sent, CURRENT_TIMESTAMP) > '2020-02-01'" },
		{ "date(coalesce(sent, 'never')) IS NULL" },
		{ "date(coalesce(sent, '9999-12-31')) > '2020-02-01'" },
		{ "made > (SELECT '2020-02-01')" },
		{ "max(made, '2020-02-01') = made" },
		{ "iif(gift, 0, made) > '2020-02-01'" },
		{ "made > CASE WHEN gift THEN '2020-02-01' ELSE 0 END" },
		{ "CASE WHEN gift THEN 'PAID' ELSE status END = 'PAID'" },
		{ "CASE WHEN gift THEN 'free' ELSE status END IN ('free', 'SENT')" },
		{ "CASE WHEN status = 'SENT' THEN 'PAID' ELSE status END = 'PAID'" },
		{ "CASE status WHEN 'PAID' THEN 'PAID' ELSE status END = 'SENT'" },
		{ "coalesce(ref, 'none') = '" UUID "1'" },
		{ "iif(gift, '" UUID "1', ref) = ref" },
		{ "status IN (SELECT status FROM sale EXCEPT SELECT 'PAID')" },
		{ "status IN (SELECT 'SENT' UNION SELECT status FROM sale WHERE id = 1)" },
		{ "SELECT id FROM sale ORDER BY coalesce(sent, '2000-01-01'), id" },
		{ "SELECT count(*) FROM (SELECT made t FROM sale UNION ALL SELECT "
		  "date('now')) WHERE t > '2020-02-01'" },
		{ "SELECT id, lag(made, 1, '2000-01-01') OVER (ORDER BY id) < made FROM sale" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(types_reach_through_recursion_joins_and_windows)
{
	static const char *const cases[][2] = {
		{ "WITH RECURSIVE r AS (SELECT id, status FROM sale WHERE id = 0 UNION "
		  "ALL SELECT s.id, s.status FROM sale s, r WHERE s.id = r.id + 1 AND "
		  "r.status <> 'SENT') SELECT id FROM r" },
		{ "WITH RECURSIVE r(n, u) AS (SELECT 1, ref FROM sale UNION ALL SELECT n "
		  "+ 1, u FROM r WHERE n < 3) SELECT count(*) FROM r WHERE u = '" UUID "1'" },
		{ "WITH RECURSIVE r(n, t) AS (SELECT 1, min(made) FROM sale UNION ALL "
		  "SELECT n + 1, t FROM r WHERE n < 3) SELECT date(t) FROM r" },
		{ "WITH RECURSIVE m(d) AS (VALUES ('2020-01-01') UNION ALL SELECT date(d,"
		  " '+1 month') FROM m WHERE d < '2020-04') SELECT d, count(id) FROM m "
		  "LEFT JOIN sale ON made >= d AND made < date(d, '+1 month') GROUP BY d" },
		{ "WITH m(d) AS (VALUES ('2020-01'), ('2020-03')) SELECT d, count(*) FROM"
		  " m, sale WHERE made > d GROUP BY d" },
		{ "SELECT count(*) FROM (sale s JOIN person p ON p.buyer = s.buyer) WHERE"
		  " s.status = 'PAID'" },
		{ "SELECT count(*) FROM (sale JOIN person USING (buyer)) j WHERE j.made >"
		  " '2020-02-01'" },
		{ "SELECT count(*) FROM person p LEFT JOIN ((sale a JOIN sale b ON a.ref = '" UUID
		  "1')) ON a.buyer = p.buyer" },
		{ "SELECT count(*) FROM (sale) s WHERE s.status = 'PAID'" },
		{ "SELECT count(*) FROM sale, (VALUES ('2020-02-01')) WHERE made > column1" },
		{ "SELECT id, sum(cents) OVER w FROM sale WINDOW w AS (PARTITION BY "
		  "date(made)) ORDER BY id" },
		{ "SELECT count(*) FROM sale, json_each('[1]') j WHERE status = 'PAID'" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(times_in_other_columns_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "placed >= '2020-02-01'" },
		{ "placed < unixepoch('2020-02-01')", "placed < '2020-02-01'" },
		{ "until > '2120-02-01'" },
		{ "edited BETWEEN '2020-01-01' AND date('2020-02-01')" },
		{ "edited > unixepoch('2020-02-01')", "edited > '2020-02-01'" },
		{ "date(edited) = '2020-01-01'" },
		{ "date(edited, 'unixepoch') = '2020-01-01'", "date(edited) = '2020-01-01'" },
		{ "date(seen) = '2020-01-01'" },
		{ "SELECT date(placed), strftime('%Y', until), count(*) FROM sale GROUP BY 1, 2" },
		{ "SELECT count(*) FROM sale JOIN person USING (buyer) WHERE made > since" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(bare_numbers_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "made > 1580515200", "made > '2020-02-01'" },
		{ "made > '1580515200'", "made > '2020-02-01'" },
		{ "made > 1580515200000", "made > '2020-02-01'" },
		{ "1580515200 - 86400 * 31 > placed", "made < '2020-01-01'" },
		{ "made > unixepoch('2020-02-01') * 1000", "made > '2020-02-01'" },
		{ "made > 20200201", "made > '2020-02-01'" },
		{ "made > 2020-02-01", "made > '2020-02-01'" },
		{ "date(made) > 2020-02-01", "made > '2020-02-01'" },
		{ "made > unixepoch('2020-02-01') * 1000000 - 31 * 86400",
		  "made > '2020-01-01'" },
		{ "sent - made > 2 * 86400", "sent > datetime(made, '+2 days')" },
		{ "(sent - made) / 86400.0 > 2", "sent > datetime(made, '+2 days')" },
		{ "sent < made + 48 * 3600", "sent < datetime(made, '+2 days')" },
		{ "date(made / 1000, 'unixepoch') = '2020-01-01'",
		  "date(made) = '2020-01-01'" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(other_units_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "made / 1000 > '2020-02-01'", "made > '2020-02-01'" },
		{ "date('2020-02-01') < made / 1000 + 1", "made > '2020-02-01'" },
		{ "CAST(made / 1000 AS INTEGER) > '2020-02'", "made > '2020-02-01'" },
		{ "made / 1000 > unixepoch('2020-02-01')", "made > '2020-02-01'" },
		{ "made / 1000 > 1580515200", "made > '2020-02-01'" },
		{ "made / 1000 > 1580515200000000", "made > '2020-02-01'" },
		{ "made / 1000000 > 1580515200000", "made > '2020-02-01'" },
		{ "made / 1000000 > 20200201", "made > '2020-02-01'" },
		{ "made / 1000000 > '2020-02'", "made > '2020-02-01'" },
		{ "made / 1000000 > julianday('2020-02-01')", "made > '2020-02-01'" },
		{ "made > 1000 * unixepoch('2020-02-02') - 86400000", "made > '2020-02-01'" },
		{ "sent - made < 2 * 86400 * 1000", "sent < datetime(made, '+2 days')" },
		{ "sent - made < 1000 * 60 * 60 * 24 * 5",
		  "sent < datetime(made, '+5 days')" },
		{ "sent < made + 172800000", "sent < datetime(made, '+2 days')" },
		{ "(sent - made) / 3600000 < 48", "sent < datetime(made, '+2 days')" },
		{ "sent < made + buyer * 86400", "sent < datetime(made, buyer || ' days')" },
		{ "sent - made < 24 * buyer * 3600 * 1000",
		  "sent < datetime(made, buyer || ' days')" },
	};

	advised_check(cases, N_OF(cases));
}

#define MADE "made / 1000000, 'unixepoch'"
#define SENT "sent / 1000000, 'unixepoch'"

TEST(dates_of_two_widths_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "datetime(" MADE ") = '2020-01-01'", "date(made) = '2020-01-01'" },
		{ "datetime(" MADE ") NOT IN ('2020-01-01')", "date(made) <> '2020-01-01'" },
		{ "datetime(" MADE ") = date('2020-01-01')", "date(made) = '2020-01-01'" },
		{ "datetime(" MADE ") = '2020-01-01 12:00'", "date(made) = '2020-01-01'" },
		{ "date(" MADE ") = '2020-02'", "made LIKE '2020-02%'" },
		{ "date(" MADE ") = '2020'", "made LIKE '2020%'" },
		{ "date(" MADE ") = '2020-01-01 12:00:00'", "date(made) = '2020-01-01'" },
		{ "date(" MADE ") >= datetime('2020-01-01')", "made > '2020'" },
		{ "datetime('2020-01-01') > date(" MADE ")", "made < '2020'" },
		{ "'2020-01-01T00:00:00.000Z' <= date(" MADE ")", "made > '2020'" },
		{ "date(" MADE ") >= datetime('2020-01-08 09:00', 'start of day', '-7 days')",
		  "made > '2020'" },
		{ "date(" MADE ") BETWEEN datetime(date('2020-01-01 09:00')) AND '2021'",
		  "made > '2020'" },
		{ "date(" MADE ") >= date('2020-01-01') || ' 00:00:00'", "made > '2020'" },
		{ "(date(" MADE "), id) >= (datetime('2020-01-01'), 0)", "made > '2020'" },
		{ "datetime(" MADE ", 'start of day') <= '2020-01-01'",
		  "made < '2020-01-02'" },
		{ "strftime('%Y-%m-%d', " MADE ") >= '2020-01-01 00:00'", "made > '2020'" },
		{ "strftime('%Y-%m', " MADE ") = '2020-02-01'", "made LIKE '2020-02%'" },
		{ "strftime('%Y-%m', " MADE ") >= '2020-02-01'", "made > '2020-02'" },
		{ "strftime('%Y-%m', " MADE
		  ") >= date('2020-03-09', 'start of month', '-1 month')",
		  "made > '2020-02'" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(times_of_day_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "time(" SENT ") > '9:00'", "time(sent) > '09:00'" },
		{ "time(" SENT ") BETWEEN '8:30:00' AND '17:00:00'",
		  "time(sent) BETWEEN '08:30' AND '17:00:00'" },
		{ "strftime('%H:%M', " SENT ") < '9:30'", "time(sent) < '09:30'" },
		{ "time(" MADE ") = '12:00'", "true" },
		{ "strftime('%H:%M', " MADE ") >= '12:00:00'", "true" },
		{ "strftime('%H:%M', " MADE ") = time('12:00')", "true" },
		{ "time(" SENT ") > datetime('2020-01-01 09:00')", "time(sent) > '09:00'" },
		{ "sent > '09:00'", "time(sent) > '09:00'" },
		{ "sent / 1000 > time('09:00')", "time(sent) > '09:00'" },
		{ "substr(time(" SENT "), 1, 2) >= 9", "time(sent) > '09:00'" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(bytes_as_cell_prints_them_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "ref = 0x0199c3f2000040008000000000000001", "ref = '" UUID "1'" },
		{ "ref IN ('0x0199c3f2000040008000000000000001')", "ref = '" UUID "1'" },
		{ "hex(ref) = 0x0199c3f2000040008000000000000001", "ref = '" UUID "1'" },
		{ "substr(ref, 16) = 0x01", "ref = '" UUID "1'" },
		{ "SELECT name FROM person WHERE badge = 0x0f02", "SELECT 'Bob'" },
		{ "SELECT name FROM person WHERE badge = '0x0f02'", "SELECT 'Bob'" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(the_digits_of_a_uuid_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "hex(ref) = '" UUID "1'", "ref = '" UUID "1'" },
		{ "hex(ref) = '0199c3f2000040008000000000000001'", "ref = '" UUID "1'" },
		{ "hex(ref) = '0x0199c3f2000040008000000000000001'", "ref = '" UUID "1'" },
		{ "hex(ref) = x'0199c3f2000040008000000000000001'", "ref = '" UUID "1'" },
		{ "lower(hex(ref)) IN ('" UUID "1')", "ref = '" UUID "1'" },
		{ "hex(ref) = upper('" UUID "1')", "ref = '" UUID "1'" },
		{ "substr(hex(ref), 1, 8) = '0199c3f2'", "true" },
		{ "SELECT count(*) FROM sale JOIN person ON ref = last_ref" },
		{ "ref IN (SELECT value FROM json_each('[\"" UUID "1\", \"" UUID "2\"]'))" },
		{ "ref LIKE '0199c3f2-%1'" },
		{ "hex(ref) = replace('" UUID "1', '-', '')", "ref = '" UUID "1'" },
		{ "instr('[" UUID "1]', ref) > 0" },
		{ "instr(made, '2020-02') > 0" },
		{ "SELECT count(*) FROM sale, person WHERE hex(ref) = lower(replace(last_ref, '-', ''))",
		  "SELECT count(*) FROM sale JOIN person ON ref = last_ref" },
		{ "replace(ref, '-', '') = '0199c3f2000040008000000000000001'" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(habits_of_other_databases_are_right_as_advised)
{
	static const char *const cases[][2] = {
		{ "strftime('%Y', made) = 2020", "made > '2020'" },
		{ "strftime('%m', made) = '2'", "made LIKE '2020-02%'" },
		{ "strftime('%w', made) IN (0, 6)", "strftime('%w', made) IN ('0', '6')" },
		{ "strftime('%H', sent) BETWEEN 10 AND 17",
		  "time(sent) BETWEEN '10' AND '18'" },
		{ "strftime('%s', made) > 1580515200", "made > '2020-02-01'" },
		{ "substr(made, 1, 4) = 2019", "made < '2020'" },
		{ "date(made) >= CAST('2020-02-01' AS date)", "made > '2020-02-01'" },
		{ "made >= CAST('2020-02-01' AS timestamp)", "made > '2020-02-01'" },
		{ "date(made) > date('2020-02-08') - 7", "made > '2020-02-02'" },
		{ "date(made) + buyer > '2020-01-02'",
		  "date(made, buyer || ' days') > '2020-01-02'" },
		{ "date(sent) - date(made) > 2", "date(sent) > date(made, '+2 days')" },
		{ "date(made) >= '2020-01-01 00:00:00'", "made > '2020'" },
		{ "datetime(made) >= '2020-01-01T06:00:00Z'", "made > '2020'" },
		{ "made >= '2020-01-01T13:00:00+02:00'", "made > '2020'" },
		{ "made >= '2020-02' || '-01'" },
		{ "julianday(made) > '2020-02-01'", "made > '2020-02-01'" },
		{ "gift = 'true'", "gift" },
		{ "gift <> 'f'", "gift" },
		{ "buyer = 1 || buyer = 2", "buyer IN (1, 2)" },
		{ "cents * 2 > '1000'", "cents > 500" },
		{ "coalesce(status, 0) = '1'", "status = 'PAID'" },
		{ "+status = 'PAID'" },
		{ "ref = CAST('" UUID "1' AS uuid)", "ref = '" UUID "1'" },
		{ "SELECT buyer FROM sale GROUP BY 1 HAVING count(*) > '7'",
		  "SELECT 0 UNION SELECT 1" },
		{ "SELECT CAST(sum(cents) AS DECIMAL(10, 2)) / 100 FROM sale",
		  "SELECT sum(cents) / 100.0 FROM sale" },
		{ "SELECT 100 * sum(status = 'PAID') / CAST(count(*) AS numeric) FROM sale",
		  "SELECT 100.0 / 3" },
		{ "SELECT date(avg(made)) FROM sale",
		  "SELECT date(avg(julianday(made))) FROM sale" },
		{ "SELECT name FROM person JOIN sale USING (buyer) GROUP BY name HAVING "
		  "min(made) > '2019-12-10'" },
		{ "SELECT strftime('%Y-%m', made) m, sum(cents) FILTER (WHERE status <> "
		  "'OPEN') FROM sale GROUP BY m" },
		{ "SELECT id FROM sale ORDER BY CASE status WHEN 'SENT' THEN 1 WHEN "
		  "'PAID' THEN 2 ELSE 3 END, id" },
		{ "SELECT round(avg(julianday(sent) - julianday(made)), 1) FROM sale" },
		{ "SELECT date(made, 'weekday 0', '-6 days'), count(DISTINCT buyer) FROM "
		  "sale GROUP BY 1" },
		{ "SELECT id FROM (SELECT *, row_number() OVER (PARTITION BY buyer ORDER "
		  "BY made DESC) n FROM sale) WHERE n = 1 AND status = 'SENT'" },
		{ "WITH f AS (SELECT buyer, min(made) t FROM sale GROUP BY 1) SELECT "
		  "date(t), count(*) FROM f GROUP BY 1" },
	};

	advised_check(cases, N_OF(cases));
}

TEST(right_statements_need_no_change)
{
	static const char *const cases[][2] = {
		{ "coalesce(sent, 'never') = 'never'" },
		{ "coalesce(sent, 'never') LIKE 'nev%'" },
		{ "upper(coalesce(sent, 'never')) = 'NEVER'" },
		{ "coalesce(sent, '') = ''" },
		{ "coalesce(sent, '9999-12-31') > made" },
		{ "coalesce(sent, '9999-12-31') = '9999-12-31'" },
		{ "coalesce(sent, 0) = 0" },
		{ "CASE status WHEN 1 THEN 'PAID' ELSE status END = 'PAID'",
		  "status = 'PAID'" },
		{ "CASE WHEN status = 1 THEN 'PAID' ELSE status END = 'PAID'",
		  "status = 'PAID'" },
		{ "iif(status = 1, 'PAID', status) = 'PAID'", "status = 'PAID'" },
		{ "status = iif(gift, 'none', 1)", "status = 'PAID' AND NOT gift" },
		{ "until > 0 AND placed > 1000" },
		{ "made > 1580515200 * 1000000", "made > '2020-02-01'" },
		{ "made / 1000000 > 1580515200", "made > '2020-02-01'" },
		{ "sent - made > 3600000000", "sent NOTNULL" },
		{ "sent - edited > 3600000000", "sent NOTNULL" },
		{ "sent > made + 3600 * 1000000", "sent NOTNULL" },
		{ "made + -edited < 3600000000", "true" },
		{ "(sent - made) / 86400 / 1000000 >= 2",
		  "sent >= datetime(made, '+2 days')" },
		{ "seen > unixepoch('2020-02-01')", "seen > '2020-02-01'" },
		{ "seen > strftime('%s', '2020-02-01')", "seen > '2020-02-01'" },
		{ "date(seen, 'unixepoch') = '2020-01-01'", "date(seen) = '2020-01-01'" },
		{ "date(edited / 1000000, 'unixepoch', 'start of month') = '2020-01-01'",
		  "made LIKE '2020-01%'" },
		{ "CASE WHEN edited < 1e12 THEN date(edited, 'unixepoch') END IS NULL" },
		{ "iif(edited < 1e12, date(edited, 'unixepoch'), NULL) IS NULL" },
		{ "hex(ref) = upper('0199c3f2000040008000000000000001')",
		  "ref = '" UUID "1'" },
		{ "hex(ref) = '0199c3f2000040008000000000000001' COLLATE NOCASE",
		  "ref = '" UUID "1'" },
		{ "hex(ref) LIKE '0199c3f2%1'", "ref = '" UUID "1'" },
		{ "hex(ref) LIKE lower('0199C3F2%1')", "ref = '" UUID "1'" },
		{ "SELECT count(*) FROM sale, person WHERE hex(ref) = replace(upper(last_ref), '-', '')",
		  "SELECT count(*) FROM sale JOIN person ON ref = last_ref" },
		{ "SELECT count(*) FROM sale, person WHERE status = CAST(replace(stage, 'PAID', '1') AS INT)",
		  "SELECT count(*) FROM sale JOIN person ON status = stage" },
		{ "instr('1,5', status) > 0", "status <> 'OPEN'" },
		{ "',1,5,' LIKE '%,' || status || ',%'", "status <> 'OPEN'" },
		{ "made < made + 1 AND made > made - 7 AND sent - made > 50",
		  "sent NOTNULL" },
		{ "sent - made > 432 * 1000 * 1000 AND sent > made + 36 * 60000000",
		  "sent NOTNULL" },
		{ "sent < made + CAST(buyer * 1e6 AS INTEGER) * 86400",
		  "sent < datetime(made, buyer || ' days')" },
		{ "sent < made + buyer * 86400 * 1000 * 1000",
		  "sent < datetime(made, buyer || ' days')" },
		{ "made / 1000 BETWEEN 1580515200000 AND 9999999999999",
		  "made > '2020-02-01'" },
		{ "made / 1000000 < 1e12 AND made / 1000 > 1000000000", "true" },
		{ "made > 1000 * unixepoch('2020-02-01') * 1000", "made > '2020-02-01'" },
		{ "datetime(" MADE ") >= '2020-01-01' AND datetime(" MADE
		  ") < date('2020-02-01')",
		  "made LIKE '2020-01%'" },
		{ "date(" MADE ") >= datetime('2020-01-01', '-1 hour')", "made > '2020'" },
		{ "date(" MADE ") > datetime('2019-12-31')", "made > '2020'" },
		{ "date(" MADE ") BETWEEN '2019' AND '2020-01-01 00:00:00'",
		  "made < '2020-01-02'" },
		{ "date(" MADE ") < datetime('now', '-7 days') AND date(" MADE ") <> ''",
		  "true" },
		{ "strftime('%Y-%m', " MADE ") <= '2020-01-31'", "made < '2020-02'" },
		{ "strftime('%Y-%m-%dT%H', " MADE ") = '2020-01-01T12'",
		  "date(made) = '2020-01-01'" },
		{ "time(" SENT ") >= '09' AND time(" SENT ") < '24:00'",
		  "time(sent) > '09'" },
		{ "made / 1000000 < 999999999999 AND made / 1000 > 2147483647", "true" },
		{ "WITH RECURSIVE h(t) AS (SELECT date('2020-01-01') UNION ALL SELECT datetime(t, '+6 hours') FROM h WHERE t < datetime('2020-01-02')) SELECT t FROM h" },
		{ "date(" MADE ") < '2020-01-01Z'", "made < '2020-01-02'" },
		{ "cents > '500' AND buyer IN ('1', '2') AND gift = '0'" },
		{ "CAST(cents AS numeric) / 100.0 > 5" },
		{ "buyer = strftime('%m', '2020-02-01')" },
		{ "date(iif(edited < 1e12, edited, edited / 1000000), 'unixepoch') > '2020'",
		  "made > '2020'" },
		{ "(SELECT cents) > '500'" },
		{ "SELECT name FROM person WHERE strftime('%Y', 'now') - strftime('%Y', since) > 1" },
		{ "SELECT name FROM person WHERE date(since) BETWEEN '2020-02' AND '2020-02-31'" },
		{ "SELECT n FROM (SELECT status s, count(*) n FROM sale GROUP BY 1 UNION "
		  "ALL SELECT 'total', count(*) FROM sale) WHERE s = 'total'" },
		{ "SELECT k FROM (SELECT 'last' k, max(made) v FROM sale UNION ALL SELECT"
		  " 'first', min(name) FROM person) WHERE v = 'Ada'" },
		{ "SELECT window FROM (SELECT 1 window) window" },
		{ "WITH RECURSIVE d(t) AS (SELECT min(made) FROM sale UNION ALL SELECT t "
		  "+ 86400000000 FROM d LIMIT 3) SELECT count(*) FROM d" },
	};

	accepted_check(cases, N_OF(cases));
}

TEST(the_rest_is_refused)
{
	static const char *const cases[][2] = {
		{ "made > date('now', '-1 week')", "'-7 days'" },
		{ "date('now', 'start of quarter') > '2020'", "'start of month'" },
		{ "made > unixepoch('01/02/2020') * 1000000", "'2031-05-06 07:08:09'" },
		{ "date('now') > '2020/1/5'", "'2031-05-06'" },
		{ "SELECT strftime('%b %Y', since) FROM person", "'%Y-%m-%d" },
		{ "SELECT strftime('YYYY-MM', since) FROM person", "'%Y-%m-%d" },
		{ "strftime('%Y-%m', 'now') = '2020-2'", "'2031-05'" },
		{ "date('now') > '20200201'", "'2031-05-06'" },
		{ "datetime('now') > '2020-02-01 9:00'", "'2031-05-06 07:08:09'" },
		{ "time('now') > '09:00 PM'", "'07:08:09'" },
		{ "CURRENT_TIME > 9", "'07:08:09'" },
		{ "made / 60000000 > '2020-02-01'", "scaled from seconds" },
		{ "edited / 1000 > date('now')", "scaled from seconds" },
		{ "instr('PAID,OPEN', status) > 0", "1 for PAID" },
		{ "instr(lower(status), 'paid')", "1 for PAID" },
		{ "',PAID,' LIKE '%,' || status || ',%'", "1 for PAID" },
		{ "SELECT 1 FROM sale, person WHERE instr(stage, status)",
		  "CASE stage WHEN" },
		{ "SELECT 1 FROM sale, person WHERE instr(last_ref, ref)", "hex()" },
		{ "SELECT 1 FROM sale, person WHERE hex(ref) = replace(last_ref, '-', '')",
		  "upper(replace(last_ref, '-', ''))" },
		{ "sent - made > '2 days'", "7 * 86400000000" },
		{ "sent > made + '2 days'", "7 * 86400000000" },
		{ "substr(ref, 1, 8) = '0199c3f2'", "a blob" },
		{ "iif(gift, status, refund) = 'OPEN'", "a comparison for each column" },
		{ "SELECT 1 FROM sale, person WHERE coalesce(sent, since) > '2020-02-01'",
		  "a comparison for each column" },
		{ "SELECT 1 FROM sale, person WHERE coalesce(sent, since) > made",
		  "unixepoch(since)" },
		{ "SELECT 1 FROM sale JOIN person ON status = stage", "CASE stage WHEN" },
		{ "status IN (SELECT value FROM json_each('[\"PAID\"]'))", "1 for PAID" },
		{ "WITH s(status) AS (VALUES ('PAID'), ('SENT')) SELECT 1 FROM s JOIN "
		  "sale USING (status)",
		  "1 in place of 'PAID'" },
		{ "WITH s(status) AS (VALUES ('PAID')) SELECT 1 FROM s NATURAL JOIN sale",
		  "1 in place of 'PAID'" },
		{ "made > now()", "no such function" },
		{ "year(made) = 2020", "no such function" },
		{ "date_trunc('month', made) = '2020-01-01'", "no such function" },
		{ "made > CURRENT_DATE - INTERVAL 7 DAY", "syntax error" },
		{ "made > DATE '2020-01-01'", "syntax error" },
		{ "extract(year FROM made) = 2020", "syntax error" },
		{ "made::date = '2020-01-01'", "unrecognized token" },
		{ "status = \"PAID\"", "no such column" },
	};

	refused_check(cases, N_OF(cases));
}

/* VALUE is for $1: a number if it has only digits, else text. */
static const char *ask_with(const char *sql, const char *value)
{
	static const struct table_column types[] = { COLUMN(1, "a", TEXT),
						     COLUMN(1, "a", INT64) };
	bool is_number = *value && !value[strspn(value, "0123456789")];
	uint8_t bytes[100] = { is_number ? 0x08 : 0x0a };
	uint8_t *end = cell_encode_varint(bytes + 1, is_number ? strtoull(value, NULL, 10)
							       : strlen(value));
	struct asked asked = { .in = { .parameter_types = &types[is_number],
				       .n_parameter_types = 1,
				       .parameters = bytes } };

	if (!is_number)
		end = mempcpy(end, value, strlen(value));
	asked.in.n_parameters = (size_t)(end - bytes);
	return ask(&asked, text("SELECT 'rows', count(*) FROM sale WHERE %s", sql));
}

TEST(each_use_of_a_parameter_is_checked)
{
	static const char *const cases[][3] = {
		{ "$1 IS NULL OR status = $1", "PAID", "pass an enum's number" },
		{ "$1 = 'all' OR status = $1", "all", "'rows'|30" },
		{ "$1 = 'all' OR status = $1", "PAID", "pass an enum's number" },
		{ "$1 = 'all' OR status = $1", "1", "'rows'|10" },
		{ "status = coalesce($1, status)", "PAID", "pass an enum's number" },
		{ "status = upper($1)", "paid", "pass an enum's number" },
		{ "status = CASE $1 WHEN 'PAID' THEN 1 ELSE $1 END", "PAID", "'rows'|10" },
		{ "made > $1 OR sent > $1", "2020-02-01", "pass a time in microseconds" },
		{ "made > CAST($1 AS date)", "2020-02-01", "pass a time in microseconds" },
		{ "made > coalesce($1, 0)", "2020-02-01", "pass a time in microseconds" },
		{ "made < $1", "1577836800", "$1 * 1000000 in" },
		{ "made < $1", "1577836800123", "$1 * 1000 in" },
		{ "made > $1", "3600000000", "'rows'|30" },
		{ "status IN (SELECT value FROM json_each($1))", "[\"PAID\"]",
		  "an enum's number" },
		{ "status IN (SELECT value FROM json_each($1))", "[1, 5]", "'rows'|20" },
		{ "1 GROUP BY CASE $1 WHEN 'day' THEN date() ELSE made END", "day",
		  "'rows'|30" },
		{ "sent < CASE $1 WHEN 'day' THEN date() ELSE made END", "day",
		  "unixepoch(date())" },
		{ "placed > $1", "2020-02-01", "pass a time in microseconds" },
		{ "edited > $1", "2020-02-01", "pass a number" },
		{ "coalesce(sent, $1) = $1", "never", "'rows'|20" },
		{ "coalesce(sent, $1) > made", "2020-02-01", "pass a time in microseconds" },
		{ "made < unixepoch($1) * 1000000", "2020-01-01", "'rows'|6" },
		{ "made < unixepoch($1, 'auto') * 1000000", "2020-01-01", "'rows'|6" },
		{ "made < unixepoch($1) * 1000000", "1577836800000000",
		  "date($1 / 1000000, 'unixepoch')" },
		{ "made / 1000000 < $1", "1577836800000000", "$1 / 1000000" },
		{ "made < $1", "1577836800000000", "'rows'|6" },
		{ "made - edited < $1", "3600000001", "'rows'|30" },
		{ "strftime('%Y', seen, 'unixepoch') = $1", "2019", "CAST($1 AS INTEGER)" },
		{ "strftime('%Y', seen, 'unixepoch') = CAST($1 AS INTEGER)", "2019",
		  "'rows'|6" },
		{ "datetime(made / 1000000, 'unixepoch') < $1", "1577836800000000",
		  "$1 / 1000000" },
		{ "datetime(seen, 'unixepoch') < $1", "2020", "pass text such as" },
		{ "datetime(seen, 'unixepoch') < $1", "2020-01-01T00:00:00Z",
		  "datetime($1)" },
		{ "datetime(seen, 'unixepoch') < datetime($1)", "2020-01-01T00:00:00Z",
		  "'rows'|6" },
		{ "$1 = '' OR ref = $1", UUID "1", "pass a blob of 16 bytes" },
		{ "hex(ref) = $1", UUID "1", "pass upper-case digits without hyphens" },
		{ "hex(ref) = replace($1, '-', '')", UUID "1",
		  "upper(replace($1, '-', ''))" },
		{ "hex(ref) = trim(upper($1))", UUID "1", "upper(replace($1, '-', ''))" },
		{ "hex(ref) = lower($1)", "", "upper(lower($1))" },
		{ "hex(ref) LIKE $1 || '%'", UUID "1", "upper(replace($1, '-', ''))" },
		{ "instr($1, hex(ref))", UUID "1," UUID "2", "upper(replace($1, '-', ''))" },
		{ "instr(upper(replace($1, '-', '')), hex(ref))", UUID "1," UUID "2",
		  "'rows'|9" },
		{ "hex(ref) = replace(upper(replace($1, '-', '')), '-', '')", UUID "1",
		  "'rows'|5" },
		{ "hex(ref) LIKE replace($1, '-', '')", UUID "1", "'rows'|5" },
		{ "lower(hex(ref)) = replace($1, '-', '')", UUID "1", "'rows'|5" },
		{ "instr($1, ref)", UUID "1", "pass a blob of 16 bytes" },
		{ "instr($1, status) > 0", "PAID,OPEN", "pass an enum's number" },
		{ "instr($1, status) > 0", "1,0", "'rows'|20" },
		{ "instr(',' || $1 || ',', ',' || status || ',')", "PAID",
		  "an enum's number" },
		{ "$1 LIKE '%' || status || '%'", "[\"PAID\", \"OPEN\"]",
		  "an enum's number" },
		{ "status LIKE '%' || $1 || '%'", "paid", "an enum's number" },
		{ "status LIKE '%' || $1 || '%'", "open door", "'rows'|0" },
		{ "status LIKE $1", "%", "'rows'|30" },
		{ "$1 = 'PAID' OR instr($1, status)", "PAID", "'rows'|30" },
		{ "made / 1000 < $1", "2020-01-01", "pass a time in milliseconds" },
		{ "made / 1000 < $1", "1577836800", "$1 * 1000 in" },
		{ "made / 1000 < $1", "1577836800000000", "$1 / 1000 in" },
		{ "made / 1000 < $1", "1577836800000", "'rows'|6" },
		{ "made / 1000000 < $1", "1577836800000", "$1 / 1000 in" },
		{ "$1 > made / 60000000", "2020-01-01", "pass a number" },
		{ "sent - made < $1 * 86400", "2", "* 1000000" },
		{ "datetime(" MADE ") = $1", "2020-01-01", "such as 2031-05-06 07:08:09" },
		{ "datetime(" MADE ") < $1", "2020-01-01", "'rows'|6" },
		{ "date(" MADE ") < $1", "2020-01-01 00:00:00", "such as 2031-05-06" },
		{ "date(" MADE ") < $1", "01/01/2020", "such as 2031-05-06" },
		{ "date(" MADE ") < $1 || ' 00:00:00'", "2020-01-01", "write date(" },
		{ "date(" MADE ") < datetime($1)", "2020-01-01", "write date($1)" },
		{ "date(" MADE ") < datetime($1)", "2019-12-31 09:00", "'rows'|6" },
		{ "date(" MADE ") = $1 OR strftime('%Y-%m', " MADE ") = $1", "2019-12",
		  "'rows'|6" },
		{ "date(" MADE ") = $1 OR 'due 2020-02' LIKE '%' || $1", "2020-02",
		  "'rows'|30" },
		{ "$1 IS NULL OR date(" MADE ") = $1", "2020-02", "such as 2031-05-06" },
		{ "time(" MADE ") > $1", "9:00", "such as 07:08:09" },
		{ "time(" MADE ") > $1", "9", "such as 07:08:09" },
		{ "time(" MADE ") > $1", "09:00", "'rows'|30" },
		{ "hex(ref) = upper(replace($1, '-', ''))", UUID "1", "'rows'|5" },
	};
	unsigned n_failed = 0;

	for (size_t i = 0; i < N_OF(cases); i++) {
		const char *got = ask_with(cases[i][0], cases[i][1]);

		n_failed += has_failed(strstr(got, cases[i][2]), cases[i][0], got);
	}
	ck_assert_uint_eq(n_failed, 0);
}
