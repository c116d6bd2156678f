#include "attend.h"

#include "parcel.h"
#include "store.h"
#include "talk.h"

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <cell/internal/timer.h>
#include <stdio.h>

/* A gateway that ends the stream and still runs is asked again. */
#define AGAIN_MS 200
#define SAVE_MS  600000

static void estimate(struct vivaldi *vivaldi)
{
	if (nodes_estimate(&vivaldi->nodes))
		watchers_wake(&vivaldi->watchers);
}

/* ---- speaking -----------------------------------------------------------------------------
 */

static void say(struct vivaldi *vivaldi, struct cell_call *call, enum parcel_kind kind,
		const struct node *to)
{
	struct cell_arena_mark mark = cell_mark(call);
	uint8_t bytes[PARCEL_MAX];
	const struct gateway_parcel parcel = {
		.node = cell_arena_strdup(cell_arena(call), to->name),
		.n_data = parcel_write(&vivaldi->nodes, kind, to, clock_ms(CLOCK_MONOTONIC),
				       bytes),
		.data = bytes,
	};

	/* What is lost is said again, in other words. */
	if (parcel.node)
		(void)gateway_send_post(call, &parcel);
	cell_rewind(call, mark);
}

static void resume(struct vivaldi *vivaldi)
{
	const char *dir = cell_state_folder();
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	struct cell_error err = { 0 };
	struct coordinate coord;
	int r;

	(void)snprintf(vivaldi->path, sizeof vivaldi->path, "%s/coordinate", dir ? dir : ".");
	r = store_load(vivaldi->path, &coord, &err);
	if (r == 0)
		(void)place_resume(&vivaldi->nodes.place, &coord);
	else if (r != -ENOENT)
		cell_log(CELL_LOG_WARN, "store", "not_resumed", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, err.text));
}

static void save(struct vivaldi *vivaldi)
{
	struct cell_error err = { 0 };
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	vivaldi->saved_ms = clock_ms(CLOCK_MONOTONIC);
	if (vivaldi->nodes.place.samples &&
	    store_save(vivaldi->path, &vivaldi->nodes.place.coord, &err) < 0)
		cell_log(CELL_LOG_WARN, "store", "not_saved", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, err.text));
}

static void arm(struct vivaldi *vivaldi)
{
	struct ev_loop *loop = cell_loop_ev(vivaldi->call);
	uint64_t pause = talk_pause_ms(&vivaldi->nodes);

	if (pause == UINT64_MAX || !vivaldi->is_attending)
		ev_timer_stop(loop, &vivaldi->timer);
	else
		timer_start_after(loop, &vivaldi->timer, (double)pause / 1e3);
}

static void talk_task(struct cell_call *call, void *userdata)
{
	struct vivaldi *vivaldi = userdata;
	const struct node *next;

	if (cell_call_is_cancelled(call))
		return;
	next = talk_next(&vivaldi->nodes, clock_ms(CLOCK_MONOTONIC));
	if (next)
		say(vivaldi, call, PARCEL_ASK, next);
	if (clock_ms(CLOCK_MONOTONIC) - vivaldi->saved_ms >= SAVE_MS)
		save(vivaldi);
	arm(vivaldi);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct vivaldi *vivaldi = timer->data;

	if (cell_spawn_task(vivaldi->call, talk_task, vivaldi))
		arm(vivaldi);
}

/* ---- hearing ------------------------------------------------------------------------------
 */

static void take_message(struct vivaldi *vivaldi, struct cell_call *call, struct node *from,
			 const struct gateway_notice *notice)
{
	int kind = parcel_read(&vivaldi->nodes, from, notice->data, notice->n_data,
			       clock_ms(CLOCK_MONOTONIC));

	if (kind < 0)
		cell_log(CELL_LOG_WARN, "attend", "bad_parcel", "node=%s bytes=%zu",
			 from->name, notice->n_data);
	else if (kind == PARCEL_ASK && talk_answers(from, clock_ms(CLOCK_MONOTONIC)))
		say(vivaldi, call, PARCEL_TELL, from);
}

static void take_round_trip(struct vivaldi *vivaldi, struct node *node, uint32_t rtt_us)
{
	if (nodes_measured(&vivaldi->nodes, node, rtt_us / 1e3, clock_ms(CLOCK_MONOTONIC)))
		cell_log(CELL_LOG_WARN, "attend", "bad_round_trip", "node=%s us=%" PRIu32,
			 node->name, rtt_us);
}

static void take_member(struct vivaldi *vivaldi, const char *name)
{
	bool was_alone = vivaldi->nodes.n_members == 0;

	if (strcmp(name, vivaldi->node) == 0)
		return;
	if (!nodes_add(&vivaldi->nodes, name))
		cell_log(CELL_LOG_ERR, "attend", "member_refused", "node=%s members=%zu",
			 name, vivaldi->nodes.n_members);
	if (was_alone)
		arm(vivaldi);
}

static void take_notice(struct vivaldi *vivaldi, struct cell_call *call,
			const struct gateway_notice *notice)
{
	struct node *node = nodes_find(&vivaldi->nodes, notice->node);

	if (notice->kind == GATEWAY_NOTICE_KIND_MEMBER)
		take_member(vivaldi, notice->node);
	else if (notice->kind == GATEWAY_NOTICE_KIND_REMOVED)
		nodes_remove(&vivaldi->nodes, notice->node);
	if (!node)
		return;
	switch (notice->kind) {
	case GATEWAY_NOTICE_KIND_MESSAGE: take_message(vivaldi, call, node, notice); break;
	case GATEWAY_NOTICE_KIND_DOWN: node->is_linked = false; break;
	case GATEWAY_NOTICE_KIND_UP:
		node->is_linked = true;
		if (notice->rtt_us)
			take_round_trip(vivaldi, node, notice->rtt_us);
		break;
	case GATEWAY_NOTICE_KIND_ROUND_TRIP:
		take_round_trip(vivaldi, node, notice->rtt_us);
		break;
	default: break;
	}
}

static int attend(struct vivaldi *vivaldi, struct cell_call *call)
{
	struct gateway_attend_cursor notices = gateway_attend(call);
	const struct gateway_notice *notice;

	nodes_doubt(&vivaldi->nodes);
	while ((notice = gateway_attend_next(&notices))) {
		take_notice(vivaldi, call, notice);
		estimate(vivaldi);
	}
	return gateway_attend_end(&notices);
}

static bool is_running(struct cell_call *call)
{
	struct core_instance_page page;

	if (core_list_instances(call, &(struct core_list_request){ .cell = "gateway" },
				&page))
		return false;
	for (size_t i = 0; i < page.n_instances; i++)
		if (page.instances[i].state == CORE_INSTANCE_STATE_READY)
			return true;
	return false;
}

static void attend_task(struct cell_call *call, void *userdata)
{
	struct vivaldi *vivaldi = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call) && is_running(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		int err = attend(vivaldi, call);

		cell_log(CELL_LOG_INFO, "attend", "stream_ended", "status=%s",
			 cell_status_name(err));
		cell_rewind(call, mark);
		if (cell_sleep_ms(call, AGAIN_MS))
			break;
	}
	vivaldi->is_attending = false;
	ev_timer_stop(cell_loop_ev(vivaldi->call), &vivaldi->timer);
	cell_idle_end(call);
}

static void on_instance(void *userdata, const struct core_instance_info *info, const char *)
{
	struct vivaldi *vivaldi = userdata;

	if (!vivaldi->is_attending && (!info || info->state == CORE_INSTANCE_STATE_READY))
		vivaldi->is_attending =
			cell_spawn_task(vivaldi->call, attend_task, vivaldi) == 0;
}

/* ---- life
 * ----------------------------------------------------------------------------------- */

int attend_start(struct vivaldi *vivaldi, struct cell_call *call)
{
	resume(vivaldi);
	ev_timer_init(&vivaldi->timer, on_timer, 0., 0.);
	vivaldi->timer.data = vivaldi;
	vivaldi->saved_ms = clock_ms(CLOCK_MONOTONIC);
	cell_on_instance(vivaldi->call, on_instance, vivaldi);
	return core_watch(call, &(struct core_watch_request){ .cell = "gateway" });
}

void attend_stop(struct vivaldi *vivaldi)
{
	ev_timer_stop(cell_loop_ev(vivaldi->call), &vivaldi->timer);
	save(vivaldi);
}
