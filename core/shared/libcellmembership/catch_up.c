/* A member has a task while it is due. */
#include <cell/internal/membership.h>

#include <cell/extend.h>
#include <cell/internal/backoff.h>

/* It follows each try, and doubles after each further failure. */
#define PAUSE_MS     250
#define PAUSE_MAX_MS 10000

static int member_try(struct cell_call *call, struct member *member)
{
	struct membership *membership = member->membership;
	const struct membership_rules *rules = membership->rules;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	int err = membership_refresh(call, membership) ?: rules->catch_up(call, member);

	if (cell_call_is_cancelled(call))
		return CELL_CANCELLED;
	if (err && !member->error.code)
		cell_log(CELL_LOG_WARN, "membership", "not_copied", "node=%s reason=\"%s\"",
			 member->name,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	member->error = (struct cell_error){ 0 };
	if (err)
		(void)cell_fail(&member->error, err, "%s", cell_error(call)->text);
	if (rules->on_try)
		rules->on_try(call, membership);
	return err;
}

static void catch_up_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct member *member = userdata;
	uint64_t retry_ms = 0;

	cell_idle_begin(call);
	while (member->is_due && !cell_call_is_cancelled(call)) {
		member->is_due = false;
		member->woken.has_happened = false;
		if (member_try(call, member) < 0) {
			member->is_due = true;
			retry_ms = backoff_next(retry_ms, PAUSE_MS, PAUSE_MAX_MS);
		} else {
			retry_ms = 0;
		}
		(void)cell_event_wait(cell_within_ms(call, retry_ms ?: PAUSE_MS),
				      &member->woken);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	member->has_task = false;
}

void member_schedule(struct member *member)
{
	int err;

	member->is_due = true;
	if (member->has_task)
		return;
	member->has_task = true;
	err = cell_spawn_task(member->membership->root, catch_up_task, member);
	if (!err)
		return;
	member->has_task = false;
	(void)cell_fail(&member->error, err, "no task can catch up with it");
	if (err != CELL_CANCELLED)
		cell_log(CELL_LOG_ERR, "membership", "not_copied", "node=%s reason=\"%s\"",
			 member->name, member->error.text);
}

void member_wake(struct member *member)
{
	member_schedule(member);
	cell_event_set(&member->woken);
}

void membership_wake(struct membership *membership)
{
	struct member *member;

	list_walk(member, &membership->members, struct member, node)
		if (member->is_listed)
			member_wake(member);
}

const struct member *membership_find_behind(const struct membership *membership)
{
	const struct member *member;

	list_walk(member, &membership->members, struct member, node)
		if (member->is_listed && member->error.code)
			return member;
	return NULL;
}
