/*
 * The announcer's side. One task follows the program's health. While that is good, a second
 * one keeps an Announce stream open. The cell dht does the rest.
 */
#include "dht.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_FIRST_MS 100
#define RETRY_MAX_MS   5000

struct announcer {
	struct dht_announce_request request;
	bool has_follower, has_holder;
	struct cell_call *holder; /* the second task, once it runs */
	char name[CELL_ANNOUNCE_NAME_MAX + 1];
	uint8_t data[CELL_ANNOUNCE_DATA_MAX];
};

/* Until the stream ends. Returns whether the cell dht has answered. */
static bool stream_hold(struct cell_call *call, const struct announcer *announcer,
			bool is_quiet)
{
	struct dht_announce_cursor reports = dht_announce(call, &announcer->request);
	char name[2 * sizeof announcer->name], reason[2 * CELL_ERROR_TEXT_MAX];
	bool has_answered = false;

	while (dht_announce_next(&reports))
		has_answered = true;
	if (dht_announce_end(&reports) < 0 && !has_answered && !is_quiet &&
	    !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "dht", "not_announced", "name=\"%s\" reason=\"%s\"",
			 cell_log_quote(name, sizeof name, announcer->name),
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	return has_answered;
}

static void hold(struct cell_call *call, void *userdata);

/* Start or stop the second task, as the program's health says. */
static void adjust(struct cell_call *call, struct announcer *announcer)
{
	if (cell_is_healthy(call) && !announcer->has_holder)
		announcer->has_holder = cell_spawn_task(call, hold, announcer) == 0;
	else if (!cell_is_healthy(call) && announcer->holder)
		cell_task_cancel(announcer->holder);
}

static void task_end(struct cell_call *call, struct announcer *announcer)
{
	cell_idle_end(call);
	if (!announcer->has_follower && !announcer->has_holder)
		free(announcer);
}

static void hold(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct announcer *announcer = userdata;
	uint64_t pause_ms = RETRY_FIRST_MS;

	cell_idle_begin(call);
	announcer->holder = call;
	while (cell_is_healthy(call)) {
		if (stream_hold(call, announcer, pause_ms > RETRY_FIRST_MS))
			pause_ms = RETRY_FIRST_MS;
		cell_rewind(call, mark);
		if (cell_sleep_ms(call, pause_ms) < 0)
			break;
		pause_ms = 2 * pause_ms < RETRY_MAX_MS ? 2 * pause_ms : RETRY_MAX_MS;
	}
	announcer->holder = NULL;
	announcer->has_holder = false;
	/* The program may be healthy again by now. */
	if (announcer->has_follower)
		adjust(call, announcer);
	task_end(call, announcer);
}

static void follow(struct cell_call *call, void *userdata)
{
	struct announcer *announcer = userdata;

	cell_idle_begin(call);
	do
		adjust(call, announcer);
	while (cell_health_wait(call) == 0);
	announcer->has_follower = false;
	task_end(call, announcer);
}

int cell_announce(struct cell_call *call, const char *name, const void *data, size_t len,
		  uint32_t ttl_s)
{
	struct announcer *announcer;
	int r;

	if (!*name || strlen(name) > CELL_ANNOUNCE_NAME_MAX || len > CELL_ANNOUNCE_DATA_MAX)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"an announcement has a name of 1 to %d bytes, and at most %d of data",
			CELL_ANNOUNCE_NAME_MAX, CELL_ANNOUNCE_DATA_MAX);
	if (ttl_s && (ttl_s < CELL_ANNOUNCE_TTL_MIN_S || ttl_s > CELL_ANNOUNCE_TTL_MAX_S))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the TTL of an announcement is %d s to 7 days, not %u s",
				   CELL_ANNOUNCE_TTL_MIN_S, ttl_s);
	announcer = calloc(1, sizeof *announcer);
	if (!announcer)
		return cell_refuse(call, -ENOMEM, "no memory for an announcement");
	memcpy(announcer->name, name, strlen(name));
	if (len)
		memcpy(announcer->data, data, len);
	announcer->request = (struct dht_announce_request){ .name = announcer->name,
							    .n_data = len,
							    .data = announcer->data,
							    .ttl_s = ttl_s };
	announcer->has_follower = true;
	r = cell_spawn_task(call, follow, announcer);
	if (r == 0)
		return 0;
	free(announcer);
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, r, "no task to announce '%s'", name);
}
