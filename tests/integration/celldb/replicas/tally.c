/*
 * Counts in a gossip table.
 *
 *	tally open                  only declare the table
 *	tally add ID N              add 1 to a row's total, N times
 *	tally fill FIRST N WORD     add 1 to the totals of N rows, and give them the word
 *	tally ping N                write N rows, one after the other, each with the time
 *	tally hear N                watch N of those, and print the microseconds that each
 *took
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

struct [[db::table(replicate = true)]] item
{
	[[db::key]] int64_t id;
	[[db::merge(sum), db::default(0)]] int64_t total;
	[[db::merge(max), db::default(0)]] int64_t best;
	[[db::index, db::default("")]] const char *word;
#ifdef NEWER
	[[db::encrypted, db::default("")]] const char *secret;
#endif
};

static char **words;

static int64_t number(int i)
{
	return strtoll(words[i], NULL, 10);
}

static int64_t now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static int bump(struct cell_call *call, int64_t id, const char *word)
{
	struct item item = { .id = id };
	int err = item_get(call, id, &item);

	if (err && err != CELL_NOT_FOUND)
		return err;
	item.total++;
	item.word = word ? word : item.word;
	return item_put(call, &item);
}

[[db::atomic]] static int fill(struct cell_call *call)
{
	int err = 0;

	for (int64_t i = 0; !err && i < number(1); i++)
		err = bump(call, number(0) + i, words[2]);
	return err;
}

/* No transaction, and no second try: what other nodes write is no conflict. */
static int add(struct cell_call *call)
{
	int err = 0;

	for (int64_t i = 0; !err && i < number(1); i++)
		err = bump(call, number(0), NULL);
	return err;
}

static int ping(struct cell_call *call)
{
	int err = 0;

	for (int64_t i = 0; !err && i < number(0); i++)
		err = cell_sleep_ms(call, 10)
			      ?: item_put(call, &(struct item){ i, .best = now_us() });
	return err;
}

static int hear(struct cell_call *call)
{
	struct item_change_cursor all = item_watch(call, 0);
	const struct item_change *change;

	for (int64_t i = 0; i < number(0) && (change = item_change_next(&all)); i++)
		printf("%" PRId64 "\n", now_us() - change->row->best);
	return item_change_end(&all);
}

static int open_table(struct cell_call *call)
{
	struct item item;
	int err = item_get(call, 0, &item);

	return err == CELL_NOT_FOUND ? 0 : err;
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		int n_words;
		int (*run)(struct cell_call *call);
	} verbs[] = {
		{ "open", 0, open_table }, { "add", 2, add },   { "fill", 3, fill },
		{ "ping", 1, ping },       { "hear", 1, hear },
	};
	struct cell_call *call = cell_open("tally");

	words = argv + 2;
	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
		if (argc == 2 + verbs[i].n_words && strcmp(argv[1], verbs[i].name) == 0)
			return cell_exit(call, verbs[i].run(call));
	return cell_exit(call, cell_refuse(call, CELL_INVALID_ARGUMENT, "no such verb"));
}
