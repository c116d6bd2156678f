/* Random finds, each compared with the same SQL on a copy of the rows in SQLite's library. */
#include "check.h"

#include <cell/date.h>
#include <cell/decimal.h>
#include <sqlite3.h>

#define ROWS     200
#define FINDS    2000
#define COUNT(a) (sizeof(a) / sizeof *(a))
#define SAY(...) (said += sprintf(said, __VA_ARGS__))

enum kind { PLAIN, FANCY, RARE = 7 };

struct [[db::table, db::find, db::index(city, age), db::index(kind, born, descending = born),
	 db::index(price, name, descending = true)]] item {
	[[db::key]] uint32_t shelf;
	[[db::key]] int64_t id;
	bool has_age;
	[[db::index]] int32_t age;
	bool has_city;
	const char *city;
	[[db::index(descending = true)]] const char *name;
	[[db::index]] char code[3];
	bool has_blob;
	size_t n_blob;
	[[db::index]] const uint8_t *blob;
	[[db::index]] uint8_t pair[2];
	bool has_price;
	cell_decimal price;
	bool has_born;
	cell_date born;
	[[db::index]] cell_time seen;
	enum kind kind;
	bool has_active;
	[[db::index]] bool active;
	[[db::index]] uint64_t big;
	[[db::index]] float ratio;
	bool has_score;
	double score;
};

/* Rows get the first N_STORED values, and conditions all. Bytes are in hex. */
struct member {
	const char *name;
	size_t condition, order; /* offsets in struct item_where; the order may be 0 */
	const char *fixed;       /* a member that needs one value for that order */
	size_t n_stored;
	const char *values[16];
};
#define PLAIN(m) #m, offsetof(struct item_where, m), 0, NULL
#define BEHIND(m, fixed)                                                                     \
	#m, offsetof(struct item_where, m), offsetof(struct item_where, order_by.m), fixed
#define ORDERED(m) BEHIND(m, NULL)

/* No expression holds this text. */
static char long_text[5000];

static const struct member members[] = {
	{ ORDERED(shelf), 3, { "0", "1", "4294967295", "-1", "4294967296" } },
	{ BEHIND(id, "shelf"), 0, { "-100", "-3", "0", "50", "9223372036854775808" } },
	{ ORDERED(age),
	  6,
	  { "-2147483648", "-1", "0", "18", "40", "2147483647", "17", "2147483648",
	    "-9223372036854775808" } },
	{ ORDERED(city),
	  6,
	  { "", "Rome", "Romeo", "rome", "Zürich", "a\"b\\'%_\n", "R", "Z", "a\"",
	    "\" || true || \"", long_text } },
	{ ORDERED(name),
	  5,
	  { "", "Ada", "Adam", "Bob", "日本", "Ad", "日", "C", long_text } },
	{ ORDERED(code), 4, { "", "a", "abc", "b", "ab", "abcd" } },
	{ ORDERED(blob), 6, { "", "00", "0000", "225c", "ff", "ff00", "01", "80" } },
	{ ORDERED(pair), 3, { "0000", "00ff", "8000", "00", "00ff00", "7fff" } },
	{ ORDERED(price),
	  6,
	  { "-10.5", "0", "1.5", "1.50", "9.99", "100", "1E+2", "0.001" } },
	{ BEHIND(born, "kind"),
	  5,
	  { "-719162", "-1", "0", "19000", "2932896", "5", "3000000" } },
	{ ORDERED(seen),
	  4,
	  { "-1000000000000001", "0", "1700000000000000", "1700000000000001", "1",
	    "9223372036854775807" } },
	{ ORDERED(kind), 3, { "0", "1", "7", "3", "-1" } },
	{ ORDERED(active), 2, { "0", "1", "2" } },
	{ ORDERED(big),
	  4,
	  { "0", "5", "9223372036854774784", "18446744073709551615", "-1",
	    "9223372036854775808" } },
	{ ORDERED(ratio), 4, { "-1.5", "0", "0.1", "0.25", "-0.0", "1e300", "0.2" } },
	{ PLAIN(score), 4, { "-1e300", "0", "0.1", "3", "-0.0", "9e999", "-9e999" } },
};

static sqlite3 *oracle;
static char sql[1 << 17], *said;

static size_t pick(size_t n)
{
	return (size_t)random() % n;
}

static void run(const char *text)
{
	CHECK(sqlite3_exec(oracle, text, NULL, NULL, NULL) == SQLITE_OK);
}

static struct cell_bytes bytes_of(const char *hex)
{
	const size_t len = strlen(hex) / 2;
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), len + 1);

	for (size_t i = 0; i < len; i++)
		CHECK(sscanf(hex + 2 * i, "%2hhx", &bytes[i]) == 1);
	return DB_BYTES(len, bytes);
}

static cell_decimal decimal_of(const char *text)
{
	cell_decimal number;

	CHECK(cell_decimal_parse(text, &number) == 0);
	return number;
}

static bool is_text(const struct cell_column *c)
{
	return c->kind == CELL_COLUMN_TEXT || c->kind == CELL_COLUMN_CHARS;
}

static void say_value(const struct cell_column *c, const char *value)
{
	if (is_text(c))
		said += strlen(sqlite3_snprintf(8000, said, "%Q", value));
	else if (c->kind == CELL_COLUMN_BYTES || c->kind == CELL_COLUMN_BLOCK)
		SAY("x'%s'", value);
	else
		SAY("%s", value);
}

/* --- rows --- */

static void member_set(const struct cell_column *c, const char *value, char *row)
{
	void *at = row + c->offset;

	switch (c->kind) {
	case CELL_COLUMN_BOOL: *(bool *)at = atoi(value); break;
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: *(uint64_t *)at = strtoull(value, NULL, 10); break;
	case CELL_COLUMN_FLOAT: *(float *)at = strtof(value, NULL); break;
	case CELL_COLUMN_DOUBLE: *(double *)at = strtod(value, NULL); break;
	case CELL_COLUMN_TEXT: *(const char **)at = value; break;
	case CELL_COLUMN_CHARS: memcpy(at, value, strlen(value)); break;
	case CELL_COLUMN_BLOCK: memcpy(at, bytes_of(value).at, c->size); break;
	case CELL_COLUMN_BYTES:
		*(size_t *)(row + c->count_offset) = bytes_of(value).len;
		*(const uint8_t **)at = bytes_of(value).at;
		break;
	case CELL_COLUMN_MESSAGE: *(cell_decimal *)at = decimal_of(value); break;
	default: *(uint32_t *)at = (uint32_t)strtoll(value, NULL, 10);
	}
	if (c->kind == CELL_COLUMN_FLOAT)
		SAY("%.17g", *(float *)at);
	else
		say_value(c, value);
}

static uint32_t shelf_of(int64_t id)
{
	return (uint32_t)(id + 300) % 3 - 1;
}

static void row_put(int64_t id)
{
	struct item row = { .shelf = shelf_of(id), .id = id };

	said = sql;
	SAY("REPLACE INTO item VALUES (%u, %" PRId64, row.shelf, id);
	for (size_t i = 2; i < COUNT(members); i++) {
		const struct cell_column *c = &cell_item_table.columns[i];

		SAY(", ");
		if (c->has_offset != UINT32_MAX && !pick(5)) {
			SAY("NULL");
			continue;
		}
		if (c->has_offset != UINT32_MAX)
			((bool *)&row)[c->has_offset] = true;
		member_set(c, members[i].values[pick(members[i].n_stored)], (char *)&row);
	}
	SAY(")");
	run(sql);
	CHECK(item_put(call, &row) == 0);
}

static void rows_change(void)
{
	for (int i = 0; i < 12; i++) {
		const int64_t id = (int64_t)pick(ROWS + 40) - ROWS / 2;

		row_put(id);
		if (pick(3))
			continue;
		CHECK(item_delete(call, shelf_of(id), id) == 0);
		sprintf(sql, "DELETE FROM item WHERE id = %" PRId64, id);
		run(sql);
	}
}

/* --- conditions --- */

enum op { EQ, NE, LT, LE, GT, GE, PREFIX, IS_NULL, NOT_NULL, OPS };

#define JOIN(to, next)                                                                       \
	do {                                                                                 \
		if (to->test.is.op)                                                          \
			DB_SET(*to, DB_AND({ .test = to->test }, { .test = next.test }));    \
		else                                                                         \
			*to = next;                                                          \
	} while (0)

#define ADD(kind, value)                                                                     \
	do {                                                                                 \
		struct cell_find_##kind *to = at;                                            \
		const struct cell_find_##kind all[OPS] = {                                   \
			DB_EQ(value), DB_NE(value), DB_LT(value),        DB_LE(value),       \
			DB_GT(value), DB_GE(value), [IS_NULL] = DB_NULL, DB_NOT_NULL         \
		};                                                                           \
                                                                                             \
		JOIN(to, all[op]);                                                           \
	} while (0)

static void test_add(struct item_where *where, size_t i, enum op op)
{
	static const char *const signs[OPS] = { "=",  "<>", "<",       "<=",         ">",
						">=", "",   "IS NULL", "IS NOT NULL" };
	const struct cell_column *c = &cell_item_table.columns[i];
	void *at = (char *)where + members[i].condition;
	const char *value;

	do
		value = members[i].values[pick(COUNT(members[i].values))];
	while (!value);
	if (op == PREFIX && is_text(c)) {
		struct cell_find_text *to = at, prefix = DB_PREFIX(value);

		JOIN(to, prefix);
		SAY(" AND instr(%s, ", c->name);
		say_value(c, value);
		SAY(") = 1");
		return;
	}
	if (op == PREFIX)
		op = GE;
	SAY(" AND %s %s ", c->name, signs[op]);
	if (op < PREFIX)
		say_value(c, value);
	if (is_text(c))
		ADD(text, value);
	else if (c->kind == CELL_COLUMN_BYTES || c->kind == CELL_COLUMN_BLOCK)
		ADD(bytes, bytes_of(value));
	else if (c->kind == CELL_COLUMN_MESSAGE)
		ADD(decimal, decimal_of(value));
	else if (c->kind == CELL_COLUMN_FLOAT || c->kind == CELL_COLUMN_DOUBLE)
		ADD(real, strtod(value, NULL));
	else if (*value == '-')
		ADD(integer, strtoll(value, NULL, 10));
	else
		ADD(integer, strtoull(value, NULL, 10));
}

/* Also writes the SQL. Rows with equal values of the order have the same rank. */
static void where_make(struct item_where *where)
{
	const struct member *order = &members[pick(COUNT(members))];
	const bool is_ordered = order->order && pick(3), is_descending = pick(2);

	*where = (struct item_where){ .limit = pick(2) * (1 + pick(30)) };
	said = sql;
	SAY("SELECT id, rank() OVER (");
	if (is_ordered) {
		*(enum cell_find_order *)((char *)where + order->order) =
			is_descending ? DB_DESC : DB_ASC;
		SAY("ORDER BY %s%s", order->name, is_descending ? " DESC" : "");
	}
	SAY(") FROM item WHERE 1");
	for (size_t i = 0; i < COUNT(members); i++) {
		if (is_ordered && order->fixed &&
		    strcmp(order->fixed, members[i].name) == 0) {
			test_add(where, i, EQ);
		} else if (!pick(&members[i] == order ? 2 : 14)) {
			test_add(where, i, pick(4) ? pick(OPS) : EQ);
			if (!pick(3))
				test_add(where, i, LT + pick(4));
		}
	}
	SAY(" ORDER BY 2");
}

/* --- the comparison --- */

static struct {
	int64_t id, rank;
	bool was_found;
} wanted[2 * ROWS];
static size_t n_wanted, n_found;

static void oracle_ask(void)
{
	sqlite3_stmt *statement;

	CHECK(sqlite3_prepare_v2(oracle, sql, -1, &statement, NULL) == SQLITE_OK);
	memset(wanted, 0, sizeof wanted);
	for (n_wanted = n_found = 0; sqlite3_step(statement) == SQLITE_ROW; n_wanted++) {
		wanted[n_wanted].id = sqlite3_column_int64(statement, 0);
		wanted[n_wanted].rank = sqlite3_column_int64(statement, 1);
	}
	CHECK(sqlite3_finalize(statement) == SQLITE_OK);
}

static void rows_compare(struct item_cursor cursor)
{
	for (const struct item *row; (row = item_next(&cursor)); n_found++) {
		size_t i = 0;

		while (i < n_wanted && wanted[i].id != row->id)
			i++;
		CHECK(i < n_wanted && !wanted[i].was_found);
		CHECK(wanted[i].rank == wanted[n_found].rank);
		wanted[i].was_found = true;
	}
	CHECK(item_end(&cursor) == 0);
}

static void find_compare(void)
{
	struct item_where where;
	const char *token = "";

	where_make(&where);
	oracle_ask();
	if (!where.limit && !pick(4)) {
		do
			rows_compare(item_find(cell_page(call, 25, token, &token), &where));
		while (*token);
	} else {
		rows_compare(item_find(call, &where));
	}
	CHECK(n_found == (where.limit && where.limit < n_wanted ? where.limit : n_wanted));
	if (!pick(5)) {
		struct item_cursor all = item_find(call, &where);
		uint64_t n;

		CHECK(cell_cursor_count(&all.cursor, &n) == 0 && n == n_wanted);
	}
}

static void last_say(void)
{
	if (*sql)
		printf("%zu of %zu rows: %.2000s\n", n_found, n_wanted, sql);
}

int main(int argc, char **argv)
{
	size_t n_with_rows = 0;

	srandom(argc > 1 ? (unsigned)atoi(argv[1]) : 1);
	call = cell_open("shop");
	CHECK(atexit(last_say) == 0 && sqlite3_open(":memory:", &oracle) == SQLITE_OK);
	memset(long_text, 'R', sizeof long_text - 1);
	run("CREATE TABLE item (shelf, id UNIQUE, age, city, name, code, blob, pair, price, born, "
	    "seen, kind, active, big, ratio, score)");
	CHECK(cell_txn_begin(call) == 0);
	for (int64_t id = -ROWS / 2; id < ROWS / 2; id++)
		row_put(id);
	CHECK(cell_txn_end(call, 0) == 0);
	/* Each third group of finds runs behind the writes of its transaction. */
	for (int group = 0; group < FINDS / 20; group++) {
		if (group % 3 == 0) {
			CHECK(cell_txn_begin(call) == 0);
			rows_change();
		}
		for (int i = 0; i < 20; i++) {
			find_compare();
			n_with_rows += n_found > 0;
		}
		if (group % 3 == 0)
			CHECK(cell_txn_end(call, 0) == 0);
	}
	CHECK(n_with_rows > FINDS / 2);
	*sql = '\0';
	return cell_exit(call, 0);
}
