/*
 * A lease lasts at least LEASE_S from when we asked for it. The permit counts from the same
 * moment and is shorter, so cellcore has killed the instance before the lock can pass on.
 *
 * The lock is detached from our connection to coord, and cellcore keeps its ticket. So the
 * next nucleus renews the same lease, and the instance keeps running.
 */
#include "singleton.h"

#include "nucleus.h"

#include "coord.cell.h"
#include "core.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#define LOCK_PREFIX "singleton/"
#define LEASE_S     8
/* The last second is for the kill, and for clocks that run at different rates. */
#define PERMIT_NS ((LEASE_S - 1) * UINT64_C(1000000000))
#define RENEW_MS  1000
#define RETRY_MS  100
/* For one call to coord. */
#define CALL_MS 2500
/* A lock whose holder is not in the directory may be free soon: a start waits so long. */
#define PATIENCE_MS 3000

struct guard {
	struct list in_guards;
	struct nucleus *nucleus;
	uint64_t instance;
	uint64_t ticket; /* of the lock; 0: none */
	bool is_failing; /* the last renewal did */
	struct cell_event changed;
	char cell[DIRECTORY_NAME_MAX + 1];
};

/* ---- cellcore -------------------------------------------------------------- */

static int get_permit(struct cell_call *call, uint64_t instance,
		      struct core_permit *ret_permit)
{
	return core_get_permit(call, &(struct core_permit_request){ .instance = instance },
			       ret_permit);
}

static int grant(struct cell_call *call, const struct guard *guard, uint64_t until_ns)
{
	const struct core_permit permit = { .instance = guard->instance,
					    .ticket = guard->ticket,
					    .until_ns = until_ns };

	return core_grant_permit(call, &permit);
}

static int deny(struct cell_call *call, const struct guard *guard,
		const struct cell_error *why)
{
	const struct core_permit_denial denial = { .instance = guard->instance,
						   .reason = why->text,
						   .elsewhere =
							   why->code == CELL_ALREADY_EXISTS };

	return core_deny_permit(call, &denial);
}

/* ---- the lock -------------------------------------------------------------- */

/* If this fails, the lease ends by itself. */
static void release(struct cell_call *call, uint64_t ticket)
{
	(void)coord_release(cell_within_ms(call, CALL_MS),
			    &(struct coord_ticket){ .ticket = ticket },
			    &(struct coord_done){ 0 });
}

/* One attempt. Sets the guard's ticket if it succeeds. */
static int lock(struct cell_call *call, struct guard *guard)
{
	char name[sizeof LOCK_PREFIX + sizeof guard->cell];
	struct coord_hold_request request = { .name = name,
					      .lease_s = LEASE_S,
					      .no_wait = true,
					      .detached = true,
					      .program = "" };
	const struct coord_standing *standing;
	struct coord_hold_cursor cursor;
	int err;

	if (getrandom(&request.ticket, sizeof request.ticket, 0) < 0)
		return cell_refuse(call, -errno, "no random number for a ticket");
	request.ticket = request.ticket >> 1 | 1;
	(void)snprintf(name, sizeof name, LOCK_PREFIX "%s", guard->cell);
	cursor = coord_hold(cell_within_ms(call, CALL_MS), &request);
	while ((standing = coord_hold_next(&cursor)))
		if (standing->held)
			guard->ticket = request.ticket;
	err = coord_hold_end(&cursor);
	if (guard->ticket)
		return 0;
	return err ? err : cell_refuse(call, CELL_UNAVAILABLE, "coord gave no answer");
}

/*
 * Returns 0 and when the permit has to end, or fills WHY. CELL_ALREADY_EXISTS: the cell runs
 * on another node. CELL_FAILED_PRECONDITION: coord knows no cluster.
 */
static int acquire(struct cell_call *call, struct guard *guard, uint64_t *ret_until_ns,
		   struct cell_error *why)
{
	uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;

	for (;;) {
		uint64_t asked_ns = clock_ns(CLOCK_MONOTONIC);
		int err = lock(call, guard);
		const char *node =
			directory_elsewhere(guard->nucleus->directory, guard->cell);

		if (!err) {
			*ret_until_ns = asked_ns + PERMIT_NS;
			return 0;
		}
		if (err == CELL_ALREADY_EXISTS && node)
			return cell_fail(why, err, "%s is a singleton, and runs on %s",
					 guard->cell, node);
		(void)cell_fail(why, err == CELL_FAILED_PRECONDITION ? err : CELL_UNAVAILABLE,
				"%s is a singleton, and cannot get its lock: %s", guard->cell,
				cell_error(call)->text);
		if (err != CELL_ALREADY_EXISTS || clock_ms(CLOCK_MONOTONIC) >= end_ms ||
		    cell_sleep_ms(call, RETRY_MS))
			return why->code;
	}
}

static int renew(struct cell_call *call, struct guard *guard)
{
	uint64_t asked_ns = clock_ns(CLOCK_MONOTONIC);
	int err = coord_keep(cell_within_ms(call, CALL_MS),
			     &(struct coord_ticket){ .ticket = guard->ticket },
			     &(struct coord_done){ 0 });
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	struct cell_error why;

	if (err && !guard->is_failing)
		cell_log(CELL_LOG_WARN, "singleton", "singleton_not_renewed",
			 "cell=%s reason=\"%s\"", guard->cell,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	guard->is_failing = err;
	if (err != CELL_ABORTED)
		return err ? err : grant(call, guard, asked_ns + PERMIT_NS);
	(void)cell_fail(&why, CELL_UNAVAILABLE, "%s is a singleton, and has lost its lock",
			guard->cell);
	return deny(call, guard, &why);
}

/* ---- one instance ---------------------------------------------------------- */

/* The instance has no lock: it waits to start, or it is older than the cluster. */
static int decide(struct cell_call *call, struct guard *guard,
		  const struct core_permit *permit)
{
	struct cell_error why = { 0 };
	uint64_t until_ns = 0;
	int err;

	if (!cluster_exists(guard->nucleus, call))
		return grant(call, guard, 0);
	if (!permit->awaited && !permit->until_ns) {
		err = grant(call, guard, clock_ns(CLOCK_MONOTONIC) + PERMIT_NS);
		if (err)
			return err;
	}
	err = acquire(call, guard, &until_ns, &why);
	if (!err || (err == CELL_FAILED_PRECONDITION && cluster_forget(guard->nucleus, call)))
		return grant(call, guard, until_ns);
	return permit->awaited || err == CELL_ALREADY_EXISTS ? deny(call, guard, &why) : err;
}

/* Act on the permit, and wait for the next turn. False: the instance has ended. */
static bool guard_turn(struct cell_call *call, struct guard *guard)
{
	struct core_permit permit;
	int err = get_permit(call, guard->instance, &permit);

	if (err == CELL_NOT_FOUND)
		return false;
	if (!err && !guard->ticket)
		guard->ticket = permit.ticket;
	if (!err && guard->ticket)
		err = renew(call, guard);
	else if (!err && !permit.ending)
		err = decide(call, guard, &permit);
	if (err || guard->ticket)
		call = cell_within_ms(call, err ? RETRY_MS : RENEW_MS);
	(void)cell_event_wait(call, &guard->changed);
	return true;
}

static void guard_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct guard *guard = userdata;
	bool is_running = true;

	cell_idle_begin(call);
	while (is_running && !cell_call_is_cancelled(call)) {
		is_running = guard_turn(call, guard);
		cell_rewind(call, mark);
	}
	if (!is_running && guard->ticket)
		release(call, guard->ticket);
	cell_idle_end(call);
	list_unlink(&guard->in_guards);
	condition_wake(&guard->nucleus->singletons.guard_ended);
	free(guard);
}

/* ---- all of them ----------------------------------------------------------- */

bool singletons_wake(struct nucleus *nucleus, uint64_t instance)
{
	struct guard *guard;
	bool is_found = false;

	list_walk(guard, &nucleus->singletons.guards, struct guard, in_guards) {
		if (instance && guard->instance != instance)
			continue;
		cell_event_set(&guard->changed);
		is_found = true;
	}
	return is_found;
}

/* Without a guard there is no permit, and cellcore ends the instance. */
void singletons_take(struct nucleus *nucleus, const struct core_instance_info *info)
{
	struct guard *guard;

	if (singletons_wake(nucleus, info->instance) || !nucleus->singletons.has_permits ||
	    !info->singleton || info->state > CORE_INSTANCE_STATE_DRAINING)
		return;
	guard = calloc(1, sizeof *guard);
	if (!guard)
		return;
	*guard = (struct guard){ .nucleus = nucleus, .instance = info->instance };
	(void)snprintf(guard->cell, sizeof guard->cell, "%s", info->cell);
	list_append(&nucleus->singletons.guards, &guard->in_guards);
	if (cell_spawn_task(nucleus->call, guard_task, guard) < 0) {
		list_unlink(&guard->in_guards);
		free(guard);
	}
}

/* One of the instances that have a lock; 0: none has. */
static uint64_t any_locked(const struct nucleus *nucleus)
{
	const struct guard *guard;

	list_walk(guard, &nucleus->singletons.guards, struct guard, in_guards)
		if (guard->ticket)
			return guard->instance;
	return 0;
}

/* When the node stops, stay to release the locks: other nodes then need not wait for the
 * lease. */
static void before_drain(struct cell_call *call, void *userdata)
{
	struct nucleus *nucleus = userdata;
	struct cell_call *within = cell_within_ms(call, CALL_MS);
	struct core_permit permit;
	uint64_t instance;

	while ((instance = any_locked(nucleus))) {
		if (get_permit(within, instance, &permit) == 0 && !permit.ending)
			return;
		if (any_locked(nucleus) &&
		    condition_wait(&nucleus->singletons.guard_ended, within))
			return;
	}
}

int singletons_start(struct nucleus *nucleus, struct cell_call *call)
{
	int err;

	list_init(&nucleus->singletons.guards);
	cluster_init(&nucleus->cluster);
	cell_before_drain(call, before_drain, nucleus);
	err = core_require_permits(call);
	nucleus->singletons.has_permits = !err;
	if (err == CELL_UNIMPLEMENTED)
		cell_log(
			CELL_LOG_WARN, "singleton", "no_permits", "reason=\"%s\"",
			"singletons take no locks until cellcore is upgraded and nucleus restarts");
	/* PERMISSION_DENIED: another cell is this node's resolver. */
	return err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED ? 0 : err;
}
