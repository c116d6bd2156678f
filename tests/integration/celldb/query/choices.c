/* Lists, optional filters and orders. query_choices.bats builds this file for each database.
 */
#include <cell/cell.h>

#include <stdio.h>
#include <string.h>

#define ROWS 3000

enum state { OPEN, PAID, SENT };
enum order { NEWEST, BY_TITLE = 5 };

struct [[db::table]] entry {
	[[db::key]] int64_t id;
	[[db::index]] uint64_t feed;
	[[db::index]] const char *title;
	enum state state;
};

[[db::query("SELECT * FROM entry WHERE ($1 IS NULL OR feed IN ($1)) "
	    "AND ($2 IS NULL OR id < $2) AND ($3 = '' OR title = $3) ORDER BY $4 LIMIT 3",
	    orders = (NEWEST = "id DESC", BY_TITLE = "title"))]]
struct entry *page(struct cell_call *call, struct cell_rows *rows, size_t n_feeds,
		   const uint64_t *feeds, bool has_before, int64_t before, const char *title,
		   enum order order);

[[db::query("SELECT count(*) FROM entry WHERE title IN ($1) AND state NOT IN ($2)",
	    atomic = true)]]
int titled(struct cell_call *call, size_t n_titles, const char *const *titles,
	   size_t n_states, const enum state *states, int64_t *ret);

[[db::query("SELECT id FROM entry ORDER BY $1 LIMIT 1",
	    orders = (NEWEST = "id DESC", BY_TITLE = "title"))]]
int first(struct cell_call *call, enum order order, int64_t *ret);

[[db::exec("UPDATE entry SET state = $1 WHERE feed IN ($2) AND ($3 IS NULL OR id < $3)")]]
int mark(struct cell_call *call, enum state state, size_t n_feeds, const uint64_t *feeds,
	 bool has_before, int64_t before, uint64_t *ret_n);

[[db::exec("DELETE FROM entry WHERE title IN ($1) AND ($2 IS NULL OR state IN ($2))")]]
int drop(struct cell_call *call, size_t n_titles, const char *const *titles, size_t n_states,
	 const enum state *states, uint64_t *ret_n);

static const char *const titles[] = { "t0003", "t0004", "\"'\\,{é}\n", "" };

static int fill(struct cell_call *call)
{
	static struct entry rows[ROWS];

	for (int i = 0; i < ROWS; i++)
		rows[i] = (struct entry){ .id = i,
					  .feed = i % 1000,
					  .title = cell_arena_printf(cell_arena(call),
								     "t%04d", i),
					  .state = i % 3 };
	return entry_put_all(call, rows, ROWS);
}

static void page_print(struct cell_call *call, size_t n_feeds, int64_t before,
		       const char *title, enum order order)
{
	static const uint64_t feeds[] = { 7, 5, 7 };
	struct cell_rows rows = { 0 };
	const struct entry *row;

	while ((row = page(call, &rows, n_feeds, feeds, before >= 0, before, title, order)))
		printf("%d ", (int)row->id);
	puts(cell_rows_end(&rows) ? cell_error(call)->text : "end");
}

static int titled_print(struct cell_call *call, size_t n_titles, size_t n_states)
{
	int64_t n = -1;
	int err = titled(call, n_titles, titles, n_states, (enum state[]){ PAID }, &n);

	printf("%d\n", (int)n);
	return err;
}

[[db::atomic]] static int add_and_count(struct cell_call *call)
{
	int err = entry_put(call, &(struct entry){ .id = -1, .title = titles[2] });

	return err ?: titled_print(call, 4, 0);
}

static int ask(struct cell_call *call)
{
	int64_t id = 0;
	int err = first(call, NEWEST, &id);

	if (err)
		return err;
	printf("%d\n", (int)id);
	page_print(call, 0, -1, "", NEWEST);
	page_print(call, 0, -1, NULL, BY_TITLE);
	page_print(call, 3, -1, "", NEWEST);
	page_print(call, 3, 1006, "", BY_TITLE);
	page_print(call, 0, 0, "", NEWEST);
	page_print(call, 0, -1, "t0042", NEWEST);
	page_print(call, 0, -1, "", 1);
	return titled_print(call, 0, 0) ?: titled_print(call, 4, 1) ?: add_and_count(call);
}

static int change(struct cell_call *call)
{
	static const uint64_t feeds[] = { 3, 5, 3 };
	uint64_t n[5] = { 0 };
	int err = mark(call, PAID, 0, NULL, false, 0, &n[0])
			  ?: mark(call, PAID, 3, feeds, false, 0, &n[1])
			  ?: mark(call, SENT, 3, feeds, true, 1004, &n[2])
			  ?: drop(call, 4, titles, 1, (enum state[]){ SENT }, &n[3])
			  ?: drop(call, 4, titles, 0, NULL, &n[4]);

	for (size_t i = 0; i < 5; i++)
		printf("%d\n", (int)n[i]);
	return err;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("choices");

	if (strcmp(argv[1], "change") == 0)
		return cell_exit(call, change(call));
	return cell_exit(call, strcmp(argv[1], "fill") == 0 ? fill(call) : ask(call));
}
