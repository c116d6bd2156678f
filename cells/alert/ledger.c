#include "ledger.h"

#include "append.h"

#include <cell/internal/text.h>
#include <sys/param.h>

struct alert_ledger ledger_or_empty(const struct alert_ledger *ledger)
{
	return ledger ? *ledger : (struct alert_ledger){ .sender = "", .trouble = "" };
}

int ledger_take_over(struct alert_ledger *ledger, const char *sender,
		     struct cell_arena *arena)
{
	const struct alert_ledger old = *ledger;

	ledger->sender = sender;
	ledger->term++;
	ledger->mute_rounds = 0;
	/* That sender has missed no round. */
	if (old.mute_rounds)
		return 0;
	ledger->faults = NULL;
	ledger->n_faults = 0;
	for (size_t i = 0; i < old.n_faults; i++)
		if (old.faults[i].is_firing &&
		    !APPEND(arena, ledger->n_faults, ledger->faults, old.faults[i]))
			return -ENOMEM;
	return 0;
}

/* ---- notices ---- */

/* KIND tells it from the other notices of this step. */
static int notice_add(struct alert_ledger *ledger, const struct step *step, char kind,
		      struct alert_notice notice)
{
	const struct alert_ledger old = *ledger;

	if (!notice.n_faults)
		return 0;
	ledger->version++;
	if (!notice.n_waiting)
		return 0;
	notice.id = cell_arena_printf(step->arena, "%s%c", step->id, kind);
	notice.time_us = step->now_us;
	ledger->notices = NULL;
	ledger->n_notices = 0;
	for (size_t i = old.n_notices >= NOTICES_MAX; i < old.n_notices; i++)
		if (!APPEND(step->arena, ledger->n_notices, ledger->notices, old.notices[i]))
			return -ENOMEM;
	if (!notice.id || !APPEND(step->arena, ledger->n_notices, ledger->notices, notice))
		return -ENOMEM;
	return 0;
}

/* RECEIVER no longer waits for the notice ONLY, or with NULL for any. */
static int waiting_drop(struct alert_ledger *ledger, const char *receiver,
			const struct alert_notice *only, struct cell_arena *arena)
{
	const struct alert_ledger old = *ledger;

	ledger->version++;
	ledger->notices = NULL;
	ledger->n_notices = 0;
	for (const struct alert_notice *it = old.notices; it < old.notices + old.n_notices;
	     it++) {
		struct alert_notice notice = *it;

		notice.waiting = NULL;
		notice.n_waiting = 0;
		for (size_t i = 0; i < it->n_waiting; i++) {
			if ((!only || it == only) && strcmp(it->waiting[i], receiver) == 0)
				continue;
			if (!APPEND(arena, notice.n_waiting, notice.waiting, it->waiting[i]))
				return -ENOMEM;
		}
		if (notice.n_waiting &&
		    !APPEND(arena, ledger->n_notices, ledger->notices, notice))
			return -ENOMEM;
	}
	return 0;
}

const struct alert_notice *ledger_next_notice(const struct alert_ledger *ledger,
					      const char *receiver)
{
	for (size_t i = 0; i < ledger->n_notices; i++)
		if (strings_have(ledger->notices[i].waiting, ledger->notices[i].n_waiting,
				 receiver))
			return &ledger->notices[i];
	return NULL;
}

int ledger_note_delivery(struct alert_ledger *ledger, const char *receiver,
			 struct cell_arena *arena)
{
	return waiting_drop(ledger, receiver, ledger_next_notice(ledger, receiver), arena);
}

/* ---- receivers ---- */

/* A new receiver must not get an all-clear without its alert. */
static int receivers_follow(struct alert_ledger *ledger, const struct step *step)
{
	const struct alert_ledger old = *ledger;
	struct alert_notice welcome = { 0 };

	ledger->receivers = NULL;
	ledger->n_receivers = 0;
	for (size_t i = 0; i < step->settings->n_receivers; i++) {
		const char *id = step->settings->receivers[i].id;

		if (!APPEND(step->arena, ledger->n_receivers, ledger->receivers, id))
			return -ENOMEM;
		if (!strings_have(old.receivers, old.n_receivers, id) &&
		    !APPEND(step->arena, welcome.n_waiting, welcome.waiting, id))
			return -ENOMEM;
	}
	for (size_t i = 0; i < old.n_receivers; i++)
		if (!strings_have(ledger->receivers, ledger->n_receivers, old.receivers[i]) &&
		    waiting_drop(ledger, old.receivers[i], NULL, step->arena) < 0)
			return -ENOMEM;
	if (!welcome.n_waiting)
		return 0;
	ledger->version++;
	/* The rounds may have paused since the last receiver left. */
	if (welcome.n_waiting == ledger->n_receivers)
		ledger->n_faults = 0;
	for (size_t i = 0; i < ledger->n_faults; i++)
		if (ledger->faults[i].is_firing &&
		    !APPEND(step->arena, welcome.n_faults, welcome.faults, ledger->faults[i]))
			return -ENOMEM;
	return notice_add(ledger, step, 'w', welcome);
}

/* ---- faults ---- */

/* A fault may come and go. False: FAULT has stayed away, and is forgotten. */
static bool pending_count(struct alert_fault *fault, bool is_seen)
{
	if (!is_seen)
		return ++fault->pause < ROUNDS_TO_FORGET;
	fault->has_paused |= fault->pause > 0;
	fault->pause = 0;
	fault->rounds++;
	return true;
}

static int faults_count(struct alert_ledger *ledger, const struct step *step)
{
	const struct observation *seen = step->seen;
	const struct alert_ledger old = *ledger;

	ledger->faults = NULL;
	ledger->n_faults = 0;
	for (size_t i = 0; i < old.n_faults; i++) {
		struct alert_fault fault = old.faults[i];
		const struct alert_fault *now =
			faults_find(seen->faults, seen->n_faults, fault.name);

		if (!fault.is_firing && !pending_count(&fault, now != NULL))
			continue;
		if (now) {
			fault.reason = now->reason;
			fault.remedy = now->remedy;
		}
		if (fault.is_firing && (now || observation_hides(seen, &fault)))
			fault.rounds = 0;
		else if (fault.is_firing)
			fault.rounds++;
		if (!APPEND(step->arena, ledger->n_faults, ledger->faults, fault))
			return -ENOMEM;
	}
	for (size_t i = 0; i < seen->n_faults; i++) {
		struct alert_fault fault = seen->faults[i];

		fault.rounds = 1;
		if (!faults_find(old.faults, old.n_faults, fault.name) &&
		    !APPEND(step->arena, ledger->n_faults, ledger->faults, fault))
			return -ENOMEM;
	}
	return 0;
}

/* Of the faults that are about to fire, or with IS_FIRING about to end. */
struct span {
	uint32_t least, most;
};

static struct span rounds_span(const struct alert_ledger *ledger, bool is_firing)
{
	struct span span = { .least = UINT32_MAX };

	for (size_t i = 0; i < ledger->n_faults; i++) {
		const struct alert_fault *fault = &ledger->faults[i];

		if (fault->is_firing != is_firing || !fault->rounds || fault->pause)
			continue;
		span.least = MIN(span.least, fault->rounds);
		span.most = MAX(span.most, fault->rounds);
	}
	return span;
}

static int faults_announce(struct alert_ledger *ledger, const struct step *step)
{
	const struct alert_ledger old = *ledger;
	const struct span rising = rounds_span(ledger, false);
	const struct span falling = rounds_span(ledger, true);
	const bool may_fire =
		rising.least >= ROUNDS_TO_FIRE || rising.most >= ROUNDS_TO_FIRE_MAX;
	const bool may_resolve =
		falling.least >= ROUNDS_TO_RESOLVE || falling.most >= ROUNDS_TO_FIRE_MAX;
	struct alert_notice alert = { .waiting = old.receivers,
				      .n_waiting = old.n_receivers };
	struct alert_notice clear = alert;

	clear.is_resolved = true;
	ledger->faults = NULL;
	ledger->n_faults = 0;
	for (size_t i = 0; i < old.n_faults; i++) {
		struct alert_fault fault = old.faults[i];
		const uint32_t needed =
			fault.has_paused ? ROUNDS_TO_FORGET : ROUNDS_TO_RESOLVE;

		if (fault.is_firing && may_resolve && fault.rounds >= needed) {
			if (!APPEND(step->arena, clear.n_faults, clear.faults, fault))
				return -ENOMEM;
			continue;
		}
		if (!fault.is_firing && may_fire && !fault.pause &&
		    fault.rounds >= ROUNDS_TO_FIRE) {
			fault.is_firing = true;
			fault.rounds = 0;
			if (!APPEND(step->arena, alert.n_faults, alert.faults, fault))
				return -ENOMEM;
		}
		if (!APPEND(step->arena, ledger->n_faults, ledger->faults, fault))
			return -ENOMEM;
	}
	return notice_add(ledger, step, 'r', clear) ?: notice_add(ledger, step, 'f', alert);
}

int ledger_step(struct alert_ledger *ledger, const struct step *step)
{
	return receivers_follow(ledger, step) ?: faults_count(ledger, step)
					      ?: faults_announce(ledger, step);
}
