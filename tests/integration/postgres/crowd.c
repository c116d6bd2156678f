/* crowd VERB FIRST N: N callers write once each, at the same time. Prints each status. */
#include <cell/cell.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[postgres::table]] item {
	[[postgres::key]] int64_t id;
	[[postgres::unique]] int64_t code;
	[[postgres::counter, postgres::check(n != 13)]] int64_t n;
	[[postgres::computed(n * 2)]] int64_t twice;
	[[postgres::encrypted]] const char *note;
	[[postgres::type("inet")]] const char *host;
	size_t n_marks;
	const int32_t *marks;
};

struct [[postgres::table]] node {
	[[postgres::key]] int64_t id;
	[[postgres::ref("node")]] int64_t other;
};

static struct {
	const char *verb;
	int64_t next;
	int n_left;
	struct cell_event done;
} crowd;

static bool is(const char *verb)
{
	return strcmp(crowd.verb, verb) == 0;
}

/* Each write gives a version, which the next write of that call must still find. */
static int put_twice(struct cell_call *call, struct item *item)
{
	struct item stored;
	const int r = item_get(call, item->id, &stored) ?: item_put(call, item);

	return r ?: item_update(call, item);
}

static int write_once(struct cell_call *call, int64_t id)
{
	struct item item = {
		.id = id, .code = id, .n = id, .note = "hush", .host = "192.0.2.1"
	};
	int r;

	if (is("ring"))
		return node_insert(call, &(struct node){ .id = id, .other = id ^ 1 });
	if (is("delete"))
		return item_delete(call, id);
	if (is("increment"))
		return item_increment_n(call, id, 1000);
	if (is("twice"))
		return put_twice(call, &item);
	if (is("swap"))
		item.code = id ^ 1;
	if (is("hot"))
		item.id = item.code = 0;
	if (is("update"))
		item.n = -id;
	if (is("swap") || is("update"))
		return item_update(call, &item);
	if (!is("insert"))
		return item_put(call, &item);
	r = item_insert(call, &item);
	return r == 0 && item.twice != 2 * id ? CELL_DATA_LOSS : r;
}

static void caller_run(struct cell_call *call, void *)
{
	puts(cell_status_name(write_once(call, crowd.next++)));
	if (--crowd.n_left == 0)
		cell_event_set(&crowd.done);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("crowd");
	int r = 0;

	setlinebuf(stdout);
	crowd.verb = argv[1];
	crowd.next = atoi(argv[2]);
	crowd.n_left = atoi(argv[3]);
	for (int i = crowd.n_left; r == 0 && i > 0; i--)
		r = cell_spawn_task(call, caller_run, NULL);
	return cell_exit(call, r ?: cell_event_wait(call, &crowd.done));
}
