/* Follows the gateway's notices while a gateway runs. */
#include <cell/internal/membership.h>

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/node.h>

#define GATEWAY_CELL   "gateway"
#define RETRY_FIRST_MS 200
#define RETRY_MAX_MS   30000

static void link_note(struct membership *membership, const char *node,
		      enum member_change change)
{
	struct member *member;

	list_walk(member, &membership->members, struct member, node) {
		if (strcmp(member->name, node) != 0)
			continue;
		if (member->is_listed && membership->rules->on_change)
			membership->rules->on_change(member, change);
		if (change == MEMBER_UP && (member->is_listed || member->is_due))
			member_wake(member);
	}
}

static int notice_take(struct cell_call *call, struct membership *membership,
		       const struct gateway_notice *notice)
{
	struct member *member = membership_find(membership, notice->node);

	switch (notice->kind) {
	case GATEWAY_NOTICE_KIND_UP:
		/* The links of the first notices are no news: all members are due anyway. */
		if (membership->has_attended)
			link_note(membership, notice->node, MEMBER_UP);
		return 0;
	case GATEWAY_NOTICE_KIND_DOWN:
		link_note(membership, notice->node, MEMBER_DOWN);
		return 0;
	case GATEWAY_NOTICE_KIND_REMOVED:
		/* The next list may have another machine of that name already. */
		if (member)
			member->was_removed = true;
		return membership_update(call, membership);
	case GATEWAY_NOTICE_KIND_TOLD:
		membership->has_attended = true;
		return membership_update(call, membership);
	case GATEWAY_NOTICE_KIND_MEMBER:
	case GATEWAY_NOTICE_KIND_SERVERS:
		return membership->has_attended ? membership_update(call, membership) : 0;
	default: return 0;
	}
}

/* Until the stream or an update fails. Returns whether it has taken a notice. */
static bool attend(struct cell_call *call, struct membership *membership)
{
	struct gateway_attend_cursor notices = gateway_attend(call);
	const struct gateway_notice *notice;
	bool has_taken = false;

	while ((notice = gateway_attend_next(&notices))) {
		const struct cell_arena_mark mark = cell_mark(call);

		if (notice_take(call, membership, notice) < 0)
			break;
		cell_rewind(call, mark);
		has_taken = true;
	}
	(void)gateway_attend_end(&notices);
	return has_taken;
}

static void follow_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct membership *membership = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		const int err = membership_update(call, membership);

		membership->gateway_started.has_happened = false;
		if (membership->is_gateway_ready && attend(call, membership))
			pause_ms = 0;
		pause_ms = backoff_next(pause_ms, RETRY_FIRST_MS, RETRY_MAX_MS);
		if (err || membership->is_gateway_ready)
			(void)cell_event_wait(cell_within_ms(call, pause_ms),
					      &membership->gateway_started);
		else
			(void)cell_event_wait(call, &membership->gateway_started);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

void membership_on_instance(void *userdata, const struct core_instance_info *info,
			    const char *)
{
	struct membership *membership = userdata;

	if (!info || strcmp(info->cell, GATEWAY_CELL) != 0)
		return;
	if (info->state == CORE_INSTANCE_STATE_READY) {
		membership->gateway = info->instance;
		membership->is_gateway_ready = true;
		cell_event_set(&membership->gateway_started);
	} else if (info->instance == membership->gateway) {
		membership->is_gateway_ready = false;
	}
}

int membership_start(struct membership *membership)
{
	const struct core_watch_request request = { .cell = GATEWAY_CELL };
	struct cell_call *root = membership->root;

	cell_on_instance(root, membership_on_instance, membership);
	return core_watch(root, &request) ?: cell_spawn_task(root, follow_task, membership);
}
