/* The session with the cell `cache`, and the news of invalidations. */
#include "loan.h"
#include "process.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LIMIT_KIB      4096
#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   5000
/* After so many bytes at once, the sender may have run out of credit and hold more. */
#define BACKLOG_BYTES 16384
#define SETTLE_ROUNDS 8

static void on_end(void *state)
{
	struct memo *memo = state;

	memo_clear(&memo->entries);
	memo_clear(&memo->flights);
	memo_watches_free(memo);
}

const struct cell_slot memo_slot = { .size = sizeof(struct memo),
				     .is_shared = true,
				     .on_end = on_end };

static size_t limit_bytes(void)
{
	const char *text = getenv("CELL_CACHE_PROCESS_KIB");
	unsigned long kib;
	char *end;

	if (!text)
		return (size_t)LIMIT_KIB << 10;
	kib = strtoul(text, &end, 10);
	if (end > text && !*end && kib <= SIZE_MAX >> 11)
		return (size_t)kib << 10;
	cell_log(CELL_LOG_WARN, "cache", "bad_setting",
		 "reason=\"CELL_CACHE_PROCESS_KIB must be a number\" using=%d", LIMIT_KIB);
	return (size_t)LIMIT_KIB << 10;
}

struct memo *memo_get(struct cell_call *call)
{
	struct memo *memo = cell_slot_get(call, &memo_slot);

	if (memo && !memo->flights.on_drop) {
		memo->flights = memo_flights();
		memo->entries.limit_bytes = limit_bytes();
		memo->entries.on_drop = memo_loan_on_drop;
	}
	return memo;
}

void memo_forget(struct memo *memo, uint64_t name)
{
	for (struct memo_needs *it = memo->fetching; it; it = it->next)
		memo_needs_forget(it, name);
	if (name == MEMO_NAME_ALL) {
		memo_clear(&memo->entries);
		memo_clear(&memo->flights);
	} else {
		memo_drop_named(&memo->entries, name);
		memo_drop_named(&memo->entries, MEMO_NAME_ANY);
		memo_drop_named(&memo->flights, name);
	}
}

/* --- feeds ----------------------------------------------------------------------------- */

/* A caller waits for at most half of its time: the function may still have to run. */
bool memo_feed_need(struct memo *memo, struct memo_feed *feed, struct cell_call *call,
		    void (*run)(struct cell_call *, void *), void *userdata)
{
	uint64_t now_ms, until_ms;

	if (feed->is_open)
		return true;
	now_ms = memo_now_ms();
	if (!feed->has_task) {
		if (now_ms < feed->retry_at_ms || cell_spawn_task(call, run, userdata) < 0)
			return false;
		feed->has_task = true;
		/* After a failure the wait is short: just enough for the task to run. */
		feed->wait_until_ms = now_ms + (feed->pause_ms ? 10 : MEMO_ANSWER_MS);
	}
	until_ms = now_ms + cell_call_left_ns(call) / 2000000;
	if (until_ms > feed->wait_until_ms)
		until_ms = feed->wait_until_ms;
	while (feed->has_task && !feed->is_open && now_ms < until_ms &&
	       memo_wait(&memo->changed, call, until_ms - now_ms) == 0)
		now_ms = memo_now_ms();
	/* A process that only computes would never let the task go on. */
	if (feed->has_task && !feed->is_open)
		(void)memo_settle(memo, call);
	return feed->is_open;
}

void memo_feed_begin(struct memo_feed *feed, struct cell_call *task)
{
	feed->task = task;
	cell_idle_begin(task);
}

void memo_feed_opened(struct memo *memo, struct memo_feed *feed)
{
	feed->is_open = true;
	feed->pause_ms = feed->retry_at_ms = 0;
	memo_wake(&memo->changed, 0);
}

static void feed_fail(struct memo_feed *feed, const struct cell_call *call, const char *what)
{
	char reason[CELL_ERROR_TEXT_MAX];

	if (!feed->pause_ms)
		cell_log(CELL_LOG_WARN, "cache", "not_caching", "lost=\"%s\" reason=\"%s\"",
			 what, cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	feed->pause_ms = feed->pause_ms ? 2 * feed->pause_ms : PAUSE_FIRST_MS;
	if (feed->pause_ms > PAUSE_MAX_MS)
		feed->pause_ms = PAUSE_MAX_MS;
	feed->retry_at_ms = memo_now_ms() + feed->pause_ms;
}

/* The next caller opens it again at once, unless it never was open. */
void memo_feed_end(struct memo *memo, struct memo_feed *feed, const char *what)
{
	if (!feed->is_open && !cell_call_is_cancelled(feed->task))
		feed_fail(feed, feed->task, what);
	cell_idle_end(feed->task);
	feed->task = NULL;
	feed->is_open = feed->has_task = false;
	memo_wake(&memo->changed, 0);
}

/* --- the session ----------------------------------------------------------------------- */

static void session_drop(struct memo *memo)
{
	memo->session = 0;
	memo->losses++;
	memo_forget(memo, MEMO_NAME_ALL);
	memo_watches_stop(memo);
}

static void tagging_take(struct memo_tagging *tagging, const struct cache_tagging *cdn)
{
	*tagging = (struct memo_tagging){ 0 };
	if (!cdn)
		return;
	tagging->cell = cdn->cell;
	tagging->node = cdn->node;
	tagging->separator = *cdn->separator;
	(void)snprintf(tagging->header, sizeof tagging->header, "%s", cdn->header);
}

static void news_take(struct memo *memo, const struct cache_news *news)
{
	if (news->n_key == sizeof memo->key) {
		memo_key_set(memo, news->key);
		memo->session = news->session;
		tagging_take(&memo->tagging, news->cdn);
		memo_feed_opened(memo, &memo->news);
	}
	for (size_t i = 0; i < news->n_names; i++) {
		memo_forget(memo, news->names[i]);
		if (memo->purge && news->names[i] == MEMO_NAME_ALL)
			memo->purge(memo->purger, &news->names[i], 1);
	}
	memo->received_bytes += 16 + news->n_names * sizeof *news->names;
	memo->position = news->position;
	memo_wake(&memo->changed, 0);
}

/* Results depend on the program, and on its settings. */
static void version_make(uint8_t out[static CELL_DIGEST_BYTES])
{
	static const char prefix[] = "CELL_CONFIG_";

	cell_program_id(out);
	for (char **variable = environ; *variable; variable++) {
		uint8_t before[CELL_DIGEST_BYTES];

		if (strncmp(*variable, prefix, strlen(prefix)) != 0)
			continue;
		memcpy(before, out, sizeof before);
		cell_digest(before, *variable, strlen(*variable), out);
	}
}

static void follow(struct cell_call *call, void *userdata)
{
	struct memo *memo = userdata;
	uint8_t version[CELL_DIGEST_BYTES];
	const struct cache_hello hello = { .program = cell_program_name(call),
					   .n_version = sizeof version,
					   .version = version,
					   .is_local = memo_has_local_table(call) };
	struct cache_follow_cursor cursor;

	memo_feed_begin(&memo->news, call);
	version_make(version);
	cursor = cache_follow(call, &hello);
	for (const struct cache_news *news; (news = cache_follow_next(&cursor));)
		news_take(memo, news);
	session_drop(memo);
	(void)cache_follow_end(&cursor);
	memo_feed_end(memo, &memo->news, "the cell cache");
}

bool memo_open(struct memo *memo, struct cell_call *call)
{
	return memo_feed_need(memo, &memo->news, call, follow, memo) && memo->session;
}

void memo_close(struct memo *memo, struct cell_call *call)
{
	session_drop(memo);
	memo->news.is_open = false;
	if (memo->news.retry_at_ms <= memo_now_ms())
		feed_fail(&memo->news, call, "the cell cache");
	if (memo->news.task)
		cell_task_cancel(memo->news.task);
}

bool memo_reach(struct memo *memo, struct cell_call *call, uint64_t position)
{
	const uint64_t session = memo->session;

	while (memo->session == session && memo->position < position)
		if (memo_wait(&memo->changed, call, MEMO_ANSWER_MS) != 0)
			return false;
	return memo->session == session;
}

static int tally_post(struct cell_call *call, void *tally)
{
	(void)cache_tell_post(cell_within_ms(call, MEMO_ANSWER_MS), tally);
	return 0;
}

void memo_tally_send(struct memo *memo, struct cell_call *call, struct cache_tally *tally)
{
	tally->session = memo->session;
	tally->hits = memo->hits;
	tally->misses = memo->misses;
	memo->hits = memo->misses = 0;
	memo->tallied_at_ms = memo_now_ms();
	(void)cell_call_apart(call, tally_post, tally);
}

/* --- hearing in time ------------------------------------------------------------------- */

static void settled(struct cell_call *, void *userdata)
{
	memo_wake(&((struct memo *)userdata)->settling, 0);
}

/* The tasks that can go on now do so before those that a new task wakes. */
static bool give_way(struct memo *memo, struct cell_call *call)
{
	if (!memo->settling.first && cell_spawn_task(call, settled, memo) < 0)
		return false;
	return memo_wait(&memo->settling, call, MEMO_ANSWER_MS) == 0;
}

/* A process that has computed or slept for long has not read its streams meanwhile. */
bool memo_settle(struct memo *memo, struct cell_call *call)
{
	for (unsigned round = 0; round < SETTLE_ROUNDS; round++) {
		const uint64_t now_ms = memo_now_ms(), before = memo->received_bytes;

		if (now_ms < memo->settled_until_ms)
			return true;
		if (cell_poll(call) && !give_way(memo, call))
			return false;
		if (memo->received_bytes - before < BACKLOG_BYTES)
			memo->settled_until_ms = now_ms + MEMO_SETTLE_MS;
		else if (memo_wait(&memo->changed, call, 5) < 0)
			return false;
	}
	return false;
}
