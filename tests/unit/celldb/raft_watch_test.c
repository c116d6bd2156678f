/* A watch whose copies are lost one after another. */
#include "celldb/raft/inside.h"
#include "test.h"

#include <cell/cell.h>
#include <stdio.h>

/* Commits 11 to 14 of the database. The table has no change in 13. */
static const size_t changes_of[] = { 1, 5, 0, 2 };
#define FIRST 11
#define HEAD  14

static struct {
	unsigned items_left; /* until the copy is lost */
	size_t per_item;     /* copies cut a commit into items as they like */
	unsigned n_copies;
	char heard[128];
} story;

/* A change is the letter of its place in its commit. */
static int commit_send(struct sink *sink, uint64_t at)
{
	static const uint8_t letters[] = "abcde";
	struct table_change changes[5] = { 0 };
	size_t n = changes_of[at - FIRST], i = 0;

	for (size_t k = 0; k < n; k++)
		changes[k] = (struct table_change){ .n_row = 1, .row = &letters[k] };
	do {
		size_t some = n - i < story.per_item ? n - i : story.per_item;

		if (story.items_left-- == 0)
			return REPLICA_CUT;
		ck_assert_int_eq(sink->send(sink,
					    &(struct table_changes){ at, some, changes + i }),
				 0);
		i += some;
	} while (i < n);
	return 0;
}

/* Only the first copy is lost. */
static int copy_serve(struct replica *, struct cell_call *, const struct request *request)
{
	const struct table_watch_request *in = request->in;
	int r = 0;

	if (story.n_copies++) {
		story.items_left = 100;
		story.per_item = 3;
	}
	if (!in->has_after)
		r = request->sink->send(request->sink,
					&(struct table_changes){ .at = FIRST - 1 });
	for (uint64_t at = in->has_after ? in->after + 1 : FIRST; r == 0 && at <= HEAD; at++)
		r = commit_send(request->sink, at);
	return r;
}

static int client_hear(struct sink *, const void *item)
{
	const struct table_changes *changes = item;
	char *end = story.heard + strlen(story.heard);

	if (!changes->n_changes)
		(void)sprintf(end, "%d ", (int)changes->at);
	for (size_t i = 0; i < changes->n_changes; i++)
		end += sprintf(end, "%d%c ", (int)changes->at, *changes->changes[i].row);
	return 0;
}

TEST(a_client_hears_each_change_once_wherever_the_copy_is_lost)
{
	struct cell_call *call = cell_open("test");
	static struct replica raft = { .name = REPLICA_RAFT };
	struct sink client = { client_hear };
	const struct request request = { OP_WATCH, .in = &(struct table_watch_request){ 0 },
					 .sink = &client };

	for (unsigned items = 0; items < 6; items++) {
		story = (typeof(story)){ .items_left = items, .per_item = 2 };
		ck_assert_int_eq(watch_resumed(&raft, call, &request, copy_serve), 0);
		ck_assert_uint_eq(story.n_copies, 2);
		ck_assert_str_eq(story.heard, "10 11a 12a 12b 12c 12d 12e 14a 14b ");
	}
	cell_close(call);
}
