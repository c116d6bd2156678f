/* Links expire, and references keep them from being deleted. Exits 0 if no result has one. */
#include <cell/cell.h>
#include <cell/search.h>

struct [[db::table, search::index]] link {
	[[db::key]] const char *owner;
	[[db::key]] int64_t id;
	[[db::unique]] uint64_t number;
	[[search::text]] const char *name;
	[[db::expires]] cell_time until;
};

struct [[db::table]] visit {
	[[db::key, db::ref("link.number")]] uint64_t link;
};

static unsigned n_runs;

[[cache::memoize(ttl = "1h", stale = "1h", until = "link:{owner}:{id}")]]
static int has(struct cell_call *call, const char *owner, int64_t id, uint64_t *out)
{
	int err = link_get(call, owner, id, &(struct link){ 0 });

	n_runs++;
	*out = err == 0;
	return err == CELL_NOT_FOUND ? 0 : err;
}

[[cache::memoize(ttl = "1h", until = "link:{owner}")]]
static int of_owner(struct cell_call *call, const char *owner, uint64_t *out)
{
	struct link_cursor links = link_each_of_owner(call, owner);

	n_runs++;
	for (*out = 0; link_next(&links);)
		++*out;
	return link_end(&links);
}

[[cache::memoize(ttl = "1h", until = "link:*")]]
static int all(struct cell_call *call, uint64_t *out)
{
	n_runs++;
	return link_count(call, out);
}

/* A task computes it again. */
[[cache::memoize(ttl = "1ms", stale = "1h", until = "link:ann:2")]]
static int aging(struct cell_call *call, uint64_t *out)
{
	*out = link_get(call, "ann", 2, &(struct link){ 0 }) == 0;
	return 0;
}

[[cache::memoize(ttl = "1h")]]
static int outer(struct cell_call *call, int64_t id, uint64_t *out)
{
	n_runs++;
	return has(call, "ann", id, out);
}

/* Two links expire. outer() has an inner hit for one, and a miss for another. */
static int check(struct cell_call *call, uint64_t is_alive, unsigned want_runs)
{
	struct link_hit_cursor hits =
		link_search(call, "door", &(struct cell_search_options){ .wait = true, .limit = 1 });
	const uint64_t want[] = { is_alive, is_alive, is_alive, 1, 1 + 2 * is_alive,
				  2 + 2 * is_alive, 2 + 2 * is_alive, 1, is_alive };
	uint64_t got[9] = { [6] = hits.found.total, [7] = link_hit_next(&hits) != NULL };
	int err = link_hit_end(&hits) ?: has(call, "ann", -1, &got[0])
		?: outer(call, -1, &got[1]) ?: outer(call, 2, &got[2])
		?: has(call, "bob", 4, &got[3]) ?: of_owner(call, "ann", &got[4])
		?: all(call, &got[5]) ?: aging(call, &got[8]);

	for (size_t i = 0; !err && i < 9; i++)
		if (got[i] != want[i])
			err = cell_refuse(call, CELL_INTERNAL, "result %zu is %" PRIu64, i, got[i]);
	if (!err && n_runs != want_runs)
		err = cell_refuse(call, CELL_INTERNAL, "%u runs, not %u", n_runs, want_runs);
	return err;
}

static int add(struct cell_call *call, struct link link)
{
	return link_put(call, &link) ?: visit_put(call, &(struct visit){ link.number });
}

int main(void)
{
	struct cell_call *call = cell_open("shop");
	struct link_hit_cursor first =
		link_search(call, "door", &(struct cell_search_options){ .wait = true });
	/* The index is built before the time runs. */
	int err = link_hit_end(&first) ?: add(call, (struct link){ "ann", 3, 3, "a long door", 0 })
		?: add(call, (struct link){ "bob", 4, 4, "a long door", INT64_MAX / 64 });
	const cell_time until = cell_time_now() + 5 * CELL_TIME_SECOND;

	err = err ?: add(call, (struct link){ "ann", -1, 1, "door", until })
		?: add(call, (struct link){ "ann", 2, 2, "door", until });
	err = err ?: check(call, 1, 7) ?: cell_sleep_ms(call, 20) ?: check(call, 1, 7);
	while (!err && cell_time_now() <= until)
		err = cell_sleep_ms(call, 10);
	err = err ?: check(call, 0, 13) ?: check(call, 0, 13);
	return cell_exit(call, err);
}
