/* Finds with a count behind each, which ends a part of celldb's instructions.
 * With an argument it only fills the table. */
#include "check.h"

#define ROWS 4000

struct [[db::table, db::find, db::index(city, born, descending = born)]] user {
	[[db::key]] int64_t id;
	[[db::unique]] const char *mail;
	[[db::index]] int32_t age;
	int32_t city;
	int64_t born, plain;
};

static int n_parts;

static void part_end(void)
{
	CHECK(user_count(call, &(uint64_t){ 0 }) == 0);
	n_parts++;
}

static void find(int n_rows, struct user_where where)
{
	struct user_cursor found = user_find(call, &where);

	while (user_next(&found))
		n_rows--;
	CHECK(user_end(&found) == 0 && n_rows == 0);
	part_end();
}

#define FIND(n_rows, ...) find(n_rows, (struct user_where){ __VA_ARGS__ })

int main(int argc, char **)
{
	static struct user rows[ROWS];

	call = cell_open("reads");
	for (int i = 0; i < ROWS; i++)
		rows[i] =
			(struct user){ .id = i,
				       .mail = cell_arena_printf(cell_arena(call), "%d@x", i),
				       .age = i / 4,
				       .city = i % 2,
				       .born = i,
				       .plain = i };
	if (argc > 1)
		return cell_exit(call, user_put_all(call, rows, ROWS));
	part_end();
	FIND(1, .plain = DB_EQ(7));
	FIND(4, .id = DB_AND(DB_GT(2000), DB_LT(2005)));
	FIND(3, .age = DB_EQ(500), .plain = DB_NE(2000));
	FIND(4, .age = DB_GT(998));
	FIND(1, .mail = DB_EQ("7@x"), .city = DB_EQ(1), .order_by.age = DB_ASC);
	FIND(1, .mail = DB_PREFIX("2000"));
	FIND(5, .city = DB_EQ(1), .born = DB_BETWEEN(2000, 2010), .age = DB_GE(0));
	FIND(3, .city = DB_EQ(1), .order_by.born = DB_ASC, .limit = 3);
	FIND(3, .plain = DB_GT(0), .order_by.age = DB_DESC, .limit = 3);
	FIND(4, .age = DB_EQ(500), .order_by.id = DB_DESC);
	printf("%d\n", n_parts);
	return cell_exit(call, 0);
}
