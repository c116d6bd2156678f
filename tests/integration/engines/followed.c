/* After each statement, print what the cache and the search index have. */
#include <cell/cell.h>
#include <cell/search.h>
#include <stdio.h>

struct [[db::table, cache::table("1h"), search::index]] hat {
	[[db::key]] uint64_t id;
	[[search::text]] const char *color;
};

[[db::exec("INSERT INTO hat VALUES (1, 'red')")]] int add(struct cell_call *call);
[[db::exec("UPDATE hat SET color = $1")]] int dye(struct cell_call *call, const char *color);
[[db::exec("DELETE FROM hat")]] int drop(struct cell_call *call);

static const char *color_get(struct cell_call *call)
{
	struct hat hat;

	return hat_get(call, 1, &hat) == 0 ? hat.color : "none";
}

/* The second get fills the cache after the watch has reported the change. */
static int show(struct cell_call *call)
{
	const char *first = color_get(call);
	struct hat_hit_cursor hits =
		hat_search(call, "red", &(struct cell_search_options){ .wait = true });

	printf("%s %s %" PRIu64 "\n", first, color_get(call), hits.found.total);
	return hat_hit_end(&hits);
}

int main(void)
{
	struct cell_call *call = cell_open("followed");
	int r = add(call) ?: show(call);

	if (r == 0)
		r = dye(call, "blue") ?: show(call);
	if (r == 0)
		r = dye(call, "red") ?: show(call);
	if (r == 0)
		r = drop(call) ?: show(call);
	return cell_exit(call, r);
}
