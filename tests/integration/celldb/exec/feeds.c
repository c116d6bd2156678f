/* SQL that writes. The stories put in another namespace, or give the tables a mode. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MUST(claim)                                                                          \
	do {                                                                                 \
		if (!(claim)) {                                                              \
			printf("line %d: %s\n", __LINE__, cell_error(call)->text);           \
			exit(1);                                                             \
		}                                                                            \
	} while (0)

enum state { DRAFT, SENT };

struct [[db::table]] feed {
	[[db::key]] uint64_t id;
};
struct [[db::table]] note {
	[[db::key, db::serial]] int64_t id;
	[[db::ref("feed", on_delete = cascade)]] uint64_t feed;
	[[db::unique]] const char *title;
	[[db::default(3), db::check(stars <= 5), db::counter]] int32_t stars;
	[[db::computed(stars * 2)]] int32_t score;
	bool has_secret;
	[[db::encrypted]] const char *secret;
	[[db::default(DRAFT)]] enum state state;
	[[db::default(now())]] cell_time created;
	size_t n_tags;
	const char *const *tags;
};
struct [[db::table]] entry {
	[[db::key]] uint64_t id;
	[[db::index]] uint64_t feed;
	bool unread;
	int64_t marks;
	const char *body;
};

[[db::exec("INSERT INTO feed VALUES ($1), ($2)")]]
int feeds_add(struct cell_call *call, uint64_t one, uint64_t other);
[[db::exec("DELETE FROM feed WHERE id IN ($1)")]]
int feeds_drop(struct cell_call *call, size_t n_ids, const uint64_t *ids, uint64_t *ret_n);
[[db::exec("INSERT INTO note (feed, title, secret) SELECT id, 'n' || id, $1 FROM feed")]]
int notes_add(struct cell_call *call, const char *secret, uint64_t *ret_n);
[[db::exec("UPDATE note SET stars = stars + $2 WHERE $1 IS NULL OR feed = $1")]]
int rate(struct cell_call *call, bool has_feed, uint64_t feed, int32_t by, uint64_t *ret_n);
[[db::exec("UPDATE note SET feed = $1, title = $2, state = $3 WHERE feed = 1")]]
int edit(struct cell_call *call, uint64_t feed, const char *title, enum state state);
[[db::exec("UPDATE note AS n SET secret = NULL, tags = o.tags FROM note o, feed "
	   "WHERE n.feed = 2 AND o.feed = 1")]]
int tags_copy(struct cell_call *call, uint64_t *ret_n);
[[db::query("SELECT CAST(sum(score) AS bigint) FROM note", atomic = true)]]
int scores(struct cell_call *call, int64_t *ret);

[[db::exec("UPDATE entry SET unread = false, marks = marks + 1 WHERE feed = $1")]]
int mark_read(struct cell_call *call, uint64_t feed, uint64_t *ret_n);
[[db::query("SELECT count(*) FROM entry WHERE unread", atomic = true, full_scan = true)]]
int unread_count(struct cell_call *call, int64_t *ret);
[[db::exec("DELETE FROM entry WHERE feed = 1")]]
int entries_drop(struct cell_call *call, uint64_t *ret_n);

static bool has_scores(struct cell_call *call, int64_t wanted)
{
	int64_t sum;

	return scores(call, &sum) == 0 && sum == wanted;
}

[[db::atomic]] static int joined(struct cell_call *call, int result)
{
	struct note note;
	uint64_t n;

	MUST(rate(call, false, 0, -1, &n) == 0 && n == 2);
	MUST(rate(call, true, 1, -2, &n) == 0 && n == 1);
	MUST(has_scores(call, 6));
	MUST(note_by_title(call, "n1", &note) == 0 && note.stars == 1);
	MUST(strcmp(note.secret, "hush") == 0);
	note.n_tags = 2;
	note.tags = (const char *const[]){ "a", "b" };
	MUST(note_put(call, &note) == 0);
	MUST(tags_copy(call, &n) == 0 && n == 1);
	MUST(note_by_title(call, "n2", &note) == 0 && !note.has_secret && note.n_tags == 2);
	return result;
}

static int rules(struct cell_call *call)
{
	struct entry entry = { .id = UINT64_MAX - 1, .feed = 1 };
	struct note note;
	uint64_t n;

	MUST(feeds_add(call, 1, 2) == 0);
	MUST(feeds_add(call, 3, 2) == CELL_ALREADY_EXISTS);
	MUST(notes_add(call, "hush", &n) == 0 && n == 2);
	MUST(rate(call, true, 1, 1, &n) == 0 && n == 1);
	MUST(rate(call, true, 7, 1, &n) == 0 && n == 0);
	MUST(rate(call, false, 0, 2, NULL) == CELL_FAILED_PRECONDITION);
	MUST(edit(call, 1, "n2", SENT) == CELL_ALREADY_EXISTS);
	MUST(edit(call, 9, "n1", SENT) == CELL_FAILED_PRECONDITION);
	MUST(edit(call, 1, "n1", SENT) == 0);
	MUST(note_by_title(call, "n1", &note) == 0);
	MUST(note.id > 0 && note.score == 8 && note.state == SENT && note.created > 0);
	MUST(joined(call, CELL_UNKNOWN) == CELL_UNKNOWN && has_scores(call, 14));
	MUST(joined(call, 0) == 0 && has_scores(call, 6));
	MUST(note_by_title(call, "n2", &note) == 0 && !note.has_secret && note.n_tags == 2);
	MUST(feeds_drop(call, 2, (const uint64_t[]){ 2, 8 }, &n) == 0 && n == 1);
	MUST(has_scores(call, 2));

	MUST(entry_put(call, &entry) == 0 && mark_read(call, 1, NULL) == 0);
	MUST(entry_get(call, entry.id, &entry) == 0 && entry.marks == 1);
	MUST(entries_drop(call, &n) == 0 && n == 1);
	MUST(entry_get(call, entry.id, &entry) == CELL_NOT_FOUND);
	return 0;
}

[[db::atomic]] static int entries_add(struct cell_call *call, uint64_t id, uint64_t end,
				      const char *body)
{
	int r = 0;

	for (; r == 0 && id < end; id++)
		r = entry_put(call,
			      &(struct entry){
				      .id = id, .feed = 1, .unread = true, .body = body });
	return r;
}

static int fill(struct cell_call *call, uint64_t first, uint64_t n, size_t bytes)
{
	const char *body =
		memset(cell_arena_calloc(cell_arena(call), bytes + 1, 1), 'x', bytes);
	const uint64_t batch = 1 + 2000000 / (bytes + 400), end = first + n;
	int r = 0;

	for (uint64_t id = first; r == 0 && id < end; id += batch)
		r = entries_add(call, id, id + batch < end ? id + batch : end, body);
	return r;
}

[[db::atomic]] static int mark_and_count(struct cell_call *call, uint64_t *ret_n)
{
	int64_t left;
	int r = mark_read(call, 1, ret_n) ?: unread_count(call, &left);

	MUST(r < 0 || left == 0);
	return r;
}

[[db::atomic]] static int entries_delete(struct cell_call *call, uint64_t n)
{
	int r = 0;

	while (r == 0 && n)
		r = entry_delete(call, n--);
	return r;
}

[[db::atomic]] static int touch(struct cell_call *call)
{
	struct entry entry;
	int r = entry_get(call, 1, &entry);

	if (r < 0)
		return r;
	entry.marks++;
	return entry_put(call, &entry);
}

int main(int, char **argv)
{
	struct cell_call *root = cell_open("feeds"), *call = cell_within_ms(root, 300000);
	uint64_t n = 0;
	int r = 0;

	if (strcmp(argv[1], "rules") == 0)
		r = rules(call);
	else if (strcmp(argv[1], "fill") == 0)
		r = fill(call, atol(argv[2]), atol(argv[3]), atol(argv[4]));
	else if (strcmp(argv[1], "mark") == 0)
		r = mark_read(call, 1, &n);
	else if (strcmp(argv[1], "mark-and-count") == 0)
		r = mark_and_count(call, &n);
	else if (strcmp(argv[1], "delete") == 0)
		r = entries_delete(call, atol(argv[2]));
	else
		for (; r == 0 && access("stop", F_OK) < 0; n++)
			r = touch(call);
	if (r < 0)
		puts(cell_error(call)->text);
	else
		printf("%" PRIu64 "\n", n);
	cell_close(root);
	return r < 0;
}
