#include "purger.h"

#include <cell/cell.h>
#include <cell/outbox.h>
#include <stdlib.h>

/* With more names in the time of the last round, all replies are purged in their place. */
#define CHANGES_MAX 16384
/* The changes of this time share one entry of the outbox. */
#define REST_MS 50
/* Before the next try, while a watch or the outbox fails. */
#define RETRY_MS 200

/*
 * A reply that has left before a change may reach the CDN after the purge. So each change is
 * purged in three rounds, which begin so long after it.
 */
static const uint64_t delays_ms[] = { 0, 500, 10000 };
#define N_ROUNDS (sizeof delays_ms / sizeof *delays_ms)

enum { PURGE = 9 }; /* its place among the methods of the service */

struct route {
	struct route *next;
	const char *until;
};

struct purger {
	struct memo *memo;
	struct route *routes;
	uint64_t losses; /* of the process, when its watches last began */
	bool has_watched, is_ready, is_failing, has_stopped;
	/* A ring. The counts run on, and each round has stored the changes before its own. */
	uint64_t n_changes, n_stored[N_ROUNDS];
	struct {
		uint64_t name, at_ms;
	} changes[CHANGES_MAX];
};

static void on_end(void *state)
{
	struct purger *purger = state;

	for (struct route *route; (route = purger->routes); free(route))
		purger->routes = route->next;
}

static const struct cell_slot slot = { .size = sizeof(struct purger),
				       .is_shared = true,
				       .on_end = on_end };

bool purger_is_ready(const struct memo *memo)
{
	const struct purger *purger = memo->purger;

	return purger && purger->is_ready && purger->losses == memo->losses;
}

static void change_add(struct purger *purger, uint64_t name)
{
	if (purger->n_changes - purger->n_stored[N_ROUNDS - 1] == CHANGES_MAX) {
		for (size_t i = 0; i < N_ROUNDS; i++)
			purger->n_stored[i] = purger->n_changes;
		name = MEMO_NAME_ALL;
	}
	purger->changes[purger->n_changes % CHANGES_MAX].name = name;
	purger->changes[purger->n_changes % CHANGES_MAX].at_ms = memo_now_ms();
	purger->n_changes++;
}

static void on_purge(void *userdata, const uint64_t *names, size_t n)
{
	struct purger *purger = userdata;

	for (size_t i = 0; i < n; i++)
		change_add(purger, names[i]);
	memo_wake(&purger->memo->changed, 0);
}

/* When the change NUMBER is due in ROUND. UINT64_MAX if it has not happened yet. */
static uint64_t due_ms(const struct purger *purger, size_t round, uint64_t number)
{
	if (number == purger->n_changes)
		return UINT64_MAX;
	return purger->changes[number % CHANGES_MAX].at_ms + delays_ms[round];
}

/* Store the changes that are due, as one entry. Returns 1 if there were any. */
static int changes_store(struct purger *purger, struct cell_call *call)
{
	const uint64_t now_ms = memo_now_ms();
	struct cache_tags tags = { .program = cell_program_name(call),
				   .n_nodes = 1,
				   .nodes = &purger->memo->tagging.node };
	uint64_t ends[N_ROUNDS];
	int r = 0;

	for (size_t i = 0; i < N_ROUNDS; i++)
		for (ends[i] = purger->n_stored[i];
		     r == 0 && due_ms(purger, i, ends[i]) <= now_ms; ends[i]++)
			r = cell_append(call, tags.n_names, tags.names,
					purger->changes[ends[i] % CHANGES_MAX].name);
	if (r < 0 || !tags.n_names)
		return r;
	if (purger->memo->tagging.cell)
		r = cell_after_commit_joined(cell_within_ms(call, MEMO_ANSWER_MS), &cache_ref,
					     &cache_methods[PURGE], &tags);
	if (r < 0)
		return r;
	/* The ring may have overflowed during the wait. */
	for (size_t i = 0; i < N_ROUNDS; i++)
		if (purger->n_stored[i] < ends[i])
			purger->n_stored[i] = ends[i];
	return 1;
}

static bool route_watch(struct memo *memo, struct cell_call *call, const char *until)
{
	do {
		struct memo_names table = { 0 };

		if (!memo_watch(memo, call, until, &table))
			return false;
		if (table.n)
			memo_watch_find(memo, table.items[0])->is_purged = true;
		until += strcspn(until, ",");
	} while (*until++);
	return true;
}

/* Whether the session is open, and with a CDN the watches of all routes. */
static bool routes_watch(struct purger *purger, struct cell_call *call)
{
	struct memo *memo = purger->memo;
	const uint64_t losses = memo->losses;

	if (!memo_open(memo, call))
		return false;
	for (const struct route *it = purger->routes; it && memo->tagging.cell; it = it->next)
		if (!route_watch(memo, call, it->until))
			return false;
	if (purger->has_watched && purger->losses == losses)
		return true;
	if (!memo->tagging.cell)
		cell_log(CELL_LOG_INFO, "cache", "not_sharing",
			 "reason=\"this node has no CDN; run `cell cache cdn URL`\"");
	purger->has_watched = true;
	purger->losses = losses;
	change_add(purger, MEMO_NAME_ALL);
	return true;
}

/* Returns the milliseconds until the next look, unless something changes. */
static uint64_t look(struct purger *purger, struct cell_call *call)
{
	const bool is_watching = routes_watch(purger, call);
	const int r = changes_store(purger, call);
	char reason[CELL_ERROR_TEXT_MAX];
	uint64_t next_ms = UINT64_MAX, now_ms;

	if (r < 0 && !purger->is_failing && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "cache", "not_sharing", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	purger->is_failing = r < 0;
	purger->is_ready = is_watching && r >= 0 && purger->memo->tagging.cell;
	if (r != 0)
		(void)cell_sleep_ms(call, r < 0 ? RETRY_MS : REST_MS);
	if (!is_watching || purger->losses != purger->memo->losses)
		return RETRY_MS;
	for (size_t i = 0; i < N_ROUNDS; i++)
		if (due_ms(purger, i, purger->n_stored[i]) < next_ms)
			next_ms = due_ms(purger, i, purger->n_stored[i]);
	now_ms = memo_now_ms();
	if (next_ms == UINT64_MAX)
		return UINT32_MAX;
	return next_ms > now_ms ? next_ms - now_ms : 0;
}

static void purger_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct purger *purger = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call) && !purger->has_stopped) {
		const uint64_t ms = look(purger, call);

		if (ms)
			(void)memo_wait(&purger->memo->changed, call, ms);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int cell_cache_cdn_start(struct cell_call *call, const char *format)
{
	struct memo *memo = memo_get(call);
	struct purger *purger = cell_slot_get(call, &slot);
	struct route *route;
	int r;

	if (!memo || !purger)
		return cell_error(call)->code;
	r = cell_outbox_open(call, &cache_ref);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "cache::cdn keeps its purges in a database");
	route = malloc(sizeof *route);
	if (!route)
		return cell_fail(cell_error_slot(call), -ENOMEM, "a route of cache::cdn");
	*route = (struct route){ .next = purger->routes, .until = format };
	purger->routes = route;
	purger->has_watched = false;
	memo_wake(&memo->changed, 0);
	if (purger->memo)
		return 0;
	purger->memo = memo;
	memo->purge = on_purge;
	memo->purger = purger;
	return cell_spawn_task(call, purger_run, purger);
}

/* An entry that is left in the outbox would start the program again. */
int cell_cache_cdn_stop(struct cell_call *call, void *)
{
	struct purger *purger = cell_slot_find(call, &slot);
	const struct cache_tags tags = { .program = cell_program_name(call),
					 .n_names = 1,
					 .names = &(uint64_t){ MEMO_NAME_ALL } };
	char reason[CELL_ERROR_TEXT_MAX];

	if (!purger || purger->has_stopped)
		return 0;
	purger->has_stopped = true;
	if (purger->memo->tagging.cell &&
	    cache_purge(cell_within_ms(call, MEMO_ANSWER_MS), &tags) < 0)
		cell_log(CELL_LOG_WARN, "cache", "not_purged", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	return 0;
}
