/* sums VERB: 32 callers run a transaction with an UPDATE by key. Prints each result. */
#include <cell/cell.h>
#include <cell/decimal.h>

#include <stdio.h>
#include <string.h>

#define CALLERS 32

enum state { OPEN, DONE = 7 };

struct [[postgres::table]] tally {
	[[postgres::key]] int64_t id;
	int64_t n;
	enum state state;
};
struct [[postgres::table]] line {
	[[postgres::key]] int64_t id;
	[[postgres::ref("tally", on_delete = cascade)]] int64_t tally;
};
struct [[postgres::table]] price {
	[[postgres::key]] int64_t id;
	cell_decimal total;
};

[[postgres::exec("UPDATE tally SET n = n + 1 WHERE id = $1")]]
int add(struct cell_call *call, int64_t id);
[[postgres::exec("UPDATE tally SET n = n + 1 WHERE id = $1 RETURNING n")]]
int add_and_get(struct cell_call *call, int64_t id, int64_t *ret);
[[postgres::exec("UPDATE tally SET n = n + 1, state = 'DONE' WHERE id = $1")]]
int add_and_close(struct cell_call *call, int64_t id);
[[postgres::exec("INSERT INTO tally (id, n, state) VALUES ($1, 0, 'OPEN') "
		 "ON CONFLICT (id) DO UPDATE SET n = tally.n + 1")]]
int upsert(struct cell_call *call, int64_t id);
[[postgres::exec("UPDATE price SET total = $2 WHERE id = $1")]]
int reprice(struct cell_call *call, int64_t id, cell_decimal total);

static const char *verb;
static int n_begun, n_ended;
static struct cell_event done;

static bool is(const char *word)
{
	return strcmp(verb, word) == 0;
}

/* A deletion beside a write of the same table makes the commit reorder its rows. */
[[postgres::atomic]] static int transact(struct cell_call *call, int64_t id)
{
	const struct line line = { .id = id, .tally = 1 };

	if (is("put"))
		return tally_put(call, &(struct tally){ .id = 100 + id, .n = 100 })
			       ?: add(call, 100 + id);
	if (is("delete"))
		return add(call, 1) ?: add(call, 100 + id) ?: tally_delete(call, 100 + id);
	if (is("twice") && add(call, 1) < 0)
		return cell_error(call)->code;
	return add(call, 1) ?: line_put(call, &line) ?: line_delete(call, id);
}

static int write_once(struct cell_call *call, int64_t id, int64_t *ret)
{
	struct price price = { .id = id };

	if (cell_decimal_parse("1.005", &price.total) < 0)
		return CELL_INTERNAL;
	if (is("round_put"))
		return price_put(call, &price);
	if (is("round_update"))
		return reprice(call, id, price.total);
	if (is("returning"))
		return add_and_get(call, 1, ret);
	if (is("upsert"))
		return upsert(call, 1);
	return is("enum") ? add_and_close(call, 1) : transact(call, id);
}

static void caller_run(struct cell_call *call, void *)
{
	int64_t n = 0;
	const int r = write_once(call, ++n_begun, &n);

	if (n)
		printf("%d\n", (int)n);
	else
		puts(cell_status_name(r));
	if (++n_ended == CALLERS)
		cell_event_set(&done);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("sums");
	int r;

	setlinebuf(stdout);
	verb = argv[1];
	r = is("netted") ? tally_put(call, &(struct tally){ .id = 1 }) : 0;
	for (int i = 0; r == 0 && i < CALLERS; i++)
		r = cell_spawn_task(call, caller_run, NULL);
	return cell_exit(call, r ?: cell_event_wait(call, &done));
}
