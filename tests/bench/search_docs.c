/* The table of search.py. Each verb reads lines from stdin. */
#include <cell/cell.h>
#include <cell/search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BATCH 1000

struct [[db::table(NAME), search::index(language = "english")]] doc {
	[[db::key]] uint64_t id;
	[[search::text(weight = 2)]] const char *title;
	[[search::text]] const char *text;
};

/* Lines of a title, a tab and a text. Their ids count from 1. */
static int load(struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	static struct doc docs[BATCH];
	size_t size = 0, n = 0;
	char *line = NULL;
	int err = 0;

	for (uint64_t id = 1; !err && getline(&line, &size, stdin) > 0; id++) {
		char *text = cell_arena_strdup(cell_arena(call), line), *title = strsep(&text, "\t");

		docs[n++] = (struct doc){ id, title, text };
		if (n == BATCH) {
			err = doc_put_all(call, docs, n);
			cell_rewind(call, mark);
			n = 0;
		}
	}
	err = err || !n ? err : doc_put_all(call, docs, n);
	while (!err && (err = doc_search(call, "", &(struct cell_search_options){ .wait = true }).found.err) == CELL_UNAVAILABLE)
		err = 0;
	return err;
}

/* For each text: microseconds, the total, and the ids of the best ten. */
static int ask(struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	size_t size = 0;
	char *line = NULL;
	int err = 0;

	for (; !err && getline(&line, &size, stdin) > 0; cell_rewind(call, mark)) {
		struct doc_hit_cursor hits;
		struct timespec from, to;

		clock_gettime(CLOCK_MONOTONIC, &from);
		hits = doc_search(call, line, &(struct cell_search_options){ .limit = 10 });
		clock_gettime(CLOCK_MONOTONIC, &to);
		printf("%ld %" PRIu64, (to.tv_sec - from.tv_sec) * 1000000 + (to.tv_nsec - from.tv_nsec) / 1000, hits.found.total);
		for (const struct doc_hit *hit; (hit = doc_hit_next(&hits));)
			printf(" %" PRIu64, hit->row->id);
		printf("\n");
		err = doc_hit_end(&hits);
	}
	return err;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("docs");

	return cell_exit(call, argc > 1 && strcmp(argv[1], "load") == 0 ? load(call) : ask(call));
}
