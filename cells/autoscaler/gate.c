#include "gate.h"

#include <cell/internal/deployment.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

/* A version that nobody calls passes after it has stayed healthy so long. */
#define IDLE_MS 1000
/* A version with a few calls waits so much longer for more. */
#define PATIENCE_MS 8000

/*
 * Latency is compared at the third quartile: refused requests are fast, and move the median;
 * a busy machine moves the tail. Below the floor, cold caches alone make such a difference.
 */
#define SLOW_QUANTILE 0.75
#define SLOW_FACTOR   2
#define SLOW_FLOOR_NS 100000
#define SLOW_FOR_MS   3000
/* A difference that may be chance must last so long. */
#define MAYBE_SLOW_FOR_MS 30000
/* A version that may be slower hangs after this time. It is below a call's default timeout.
 */
#define SLOWER_HANG_MS 25000
#define SLOWER_ADVICE  "; if it needs that time, add --accept slower"

/* Two shares that are so many standard errors apart do not differ by chance. */
#define STANDARD_ERRORS 4

/* The share of faults must be higher by so much. */
#define FAULTS_MIN       3
#define FAULT_SHARE_MORE 0.02
/* An old version of which nothing is known counts as so many good requests. */
#define ASSUMED_CALLS 100

#define SAY(verdict, ...) ((void)snprintf(why, CELL_ERROR_TEXT_MAX, __VA_ARGS__), (verdict))

static void history_extend(struct gate_history *history, const struct load_part *old)
{
	if (old->calls >= GATE_CALLS_MIN || old->calls > history->earlier.calls)
		history->earlier = *old;
	if (old->calls) {
		history->last_calls = old->calls;
		history->last_faults = old->faults;
	}
	history->slow_since_ms = 0;
}

void gate_open(struct gate *gate, uint64_t now_ms)
{
	const struct load_part requests = load_requests(&gate->old);

	history_extend(&gate->requests, &requests);
	history_extend(&gate->deliveries, &gate->old.deliveries);
	gate->old = gate->new = (struct load){ 0 };
	gate->opened_ms = now_ms;
}

/* One kind of calls, in both versions. */
struct pair {
	const char *unit; /* "calls" */
	struct load_part new, old;
	const struct load_part *usual; /* OLD, or the earlier one if OLD has too few */
	struct gate_history *history;
};

static void pair_choose_usual(struct pair *pair)
{
	const struct load_part *earlier = &pair->history->earlier;

	pair->usual = &pair->old;
	if (pair->old.calls < GATE_CALLS_MIN && pair->old.calls < earlier->calls)
		pair->usual = earlier;
}

/* So many of a version's calls. */
struct share {
	double some, all;
};

/* A test of two proportions: is NEW above OLD by more than MARGIN, and not by chance? */
static bool is_higher(struct share new, struct share old, double margin)
{
	const double pooled = (new.some + old.some) / (new.all + old.all);
	const double variance = pooled * (1 - pooled) * (1 / new.all + 1 / old.all);
	const double more = new.some / new.all - old.some / old.all;

	return more > margin && more * more > STANDARD_ERRORS * STANDARD_ERRORS * variance;
}

static struct share faults_of(const struct load_part *part)
{
	return (struct share){ .some = (double)part->faults, .all = (double)part->calls };
}

static bool has_more_faults(const struct load_part *new, struct share old)
{
	if (new->faults < FAULTS_MIN)
		return false;
	if (old.all == 0)
		old.all = ASSUMED_CALLS;
	return is_higher(faults_of(new), old, FAULT_SHARE_MORE);
}

static enum gate_verdict faults_fail(const struct pair *pair, struct share old,
				     char why[static CELL_ERROR_TEXT_MAX])
{
	return SAY(GATE_FAILS,
		   "it failed %" PRIu64 " of %" PRIu64 " %s, the old version %.0f of %.0f",
		   pair->new.faults, pair->new.calls, pair->unit, old.some, old.all);
}

static enum gate_verdict judge_faults(const struct pair *pair,
				      char why[static CELL_ERROR_TEXT_MAX])
{
	struct share latest = faults_of(&pair->old);

	if (!pair->old.calls)
		latest = (struct share){ .some = (double)pair->history->last_faults,
					 .all = (double)pair->history->last_calls };
	/* A cause outside may have begun with this step. */
	if (pair->old.faults && !has_more_faults(&pair->new, latest))
		return GATE_PASSES;
	if (has_more_faults(&pair->new, faults_of(pair->usual)))
		return faults_fail(pair, faults_of(pair->usual), why);
	/* The usual calls may be those of an outage that is over. */
	if (has_more_faults(&pair->new, latest))
		return faults_fail(pair, latest, why);
	return GATE_PASSES;
}

/* Failures are often fast, so the mend of an outage would look slower. */
static bool is_mend(const struct pair *pair)
{
	const struct load_part *old = pair->usual;

	return old->faults >= old->calls / 4 && has_more_faults(old, faults_of(&pair->new));
}

static struct share share_above(const struct latency *latency, uint64_t ns)
{
	struct share share = { 0 };

	for (unsigned i = 0; i < LATENCY_BUCKETS; i++) {
		share.all += (double)latency->counts[i];
		if (i > latency_bucket(ns))
			share.some += (double)latency->counts[i];
	}
	return share;
}

/* OLD_NS is the old version's quartile, which is the upper edge of a bucket. */
static bool is_surely_slower(const struct load_part *new, const struct load_part *old,
			     uint64_t old_ns)
{
	return is_higher(share_above(&new->handler, SLOW_FACTOR * (old_ns - 1)),
			 share_above(&old->handler, old_ns - 1), 0);
}

static uint64_t longest_ms(const struct latency *latency)
{
	return latency_quantile(latency, 0.999) / 1000000;
}

/* Long calls may be the cell's nature, so USUAL_MS counts against them. */
static bool is_stuck(const struct gate *gate, uint64_t usual_ms, uint64_t for_ms)
{
	if (gate->old.stuck_ms > usual_ms)
		usual_ms = gate->old.stuck_ms;
	return gate->new.stuck_ms >= for_ms && gate->new.stuck_ms > 3 * usual_ms;
}

/* Streams and excused deliveries are calls, but have no time. */
static bool has_enough_times(const struct load_part *part)
{
	return share_above(&part->handler, 0).all >= GATE_CALLS_MIN;
}

static enum gate_verdict judge_latency(const struct pair *pair, uint64_t now_ms,
				       char why[static CELL_ERROR_TEXT_MAX])
{
	const struct load_part *new = &pair->new, *old = pair->usual;
	struct gate_history *history = pair->history;
	uint64_t new_ns = latency_quantile(&new->handler, SLOW_QUANTILE);
	uint64_t old_ns = latency_quantile(&old->handler, SLOW_QUANTILE);
	uint64_t for_ms = MAYBE_SLOW_FOR_MS;

	if (!has_enough_times(new) || !has_enough_times(old) || is_mend(pair) ||
	    new_ns <= SLOW_FACTOR * old_ns || new_ns < old_ns + SLOW_FLOOR_NS) {
		history->slow_since_ms = 0;
		return GATE_PASSES;
	}
	if (!history->slow_since_ms)
		history->slow_since_ms = now_ms;
	if (is_surely_slower(new, old, old_ns))
		for_ms = SLOW_FOR_MS;
	return SAY(
		now_ms - history->slow_since_ms < for_ms ? GATE_WAITS : GATE_FAILS,
		"it is slower: a quarter of its %s take %.3g ms or more, against %.3g ms" SLOWER_ADVICE,
		pair->unit, (double)new_ns / 1e6, (double)old_ns / 1e6);
}

/* Only the version's own answers say what is late. */
static enum gate_verdict judge_slower(const struct gate *gate,
				      char why[static CELL_ERROR_TEXT_MAX])
{
	const uint64_t usual_ms = longest_ms(&gate->new.handler);

	if (is_stuck(gate, usual_ms, SLOWER_HANG_MS))
		return SAY(GATE_FAILS, "it hangs: no answer for %" PRIu64 " s",
			   gate->new.stuck_ms / 1000);
	if (is_stuck(gate, usual_ms, IDLE_MS))
		return SAY(GATE_WAITS, "an answer is late");
	return GATE_PASSES;
}

static enum gate_verdict compare(struct gate *gate, struct gate_rule rule, uint64_t now_ms,
				 char why[static CELL_ERROR_TEXT_MAX])
{
	struct pair requests = { .unit = "calls",
				 .new = load_requests(&gate->new),
				 .old = load_requests(&gate->old),
				 .history = &gate->requests };
	struct pair deliveries = { .unit = "deliveries",
				   .new = gate->new.deliveries,
				   .old = gate->old.deliveries,
				   .history = &gate->deliveries };
	enum gate_verdict verdict;
	uint64_t usual_ms;

	pair_choose_usual(&requests);
	pair_choose_usual(&deliveries);
	usual_ms = MAX(longest_ms(&requests.usual->handler),
		       longest_ms(&deliveries.usual->handler));
	if (!rule.accepts_slower && is_stuck(gate, usual_ms, DEPLOYMENT_HANG_MS))
		return SAY(GATE_FAILS, "it hangs: no answer for %" PRIu64 " s" SLOWER_ADVICE,
			   gate->new.stuck_ms / 1000);
	if (judge_faults(&requests, why) == GATE_FAILS)
		return GATE_FAILS;
	if (judge_faults(&deliveries, why) == GATE_FAILS)
		return GATE_FAILS;
	if (rule.accepts_slower)
		return judge_slower(gate, why);
	verdict = judge_latency(&requests, now_ms, why);
	if (verdict == GATE_PASSES)
		verdict = judge_latency(&deliveries, now_ms, why);
	if (verdict == GATE_PASSES && is_stuck(gate, usual_ms, IDLE_MS))
		return SAY(GATE_WAITS, "an answer is late");
	return verdict;
}

/* Few calls prove no difference. But only an outage of this step excuses failing them all. */
static enum gate_verdict judge_end(const struct gate *gate,
				   char why[static CELL_ERROR_TEXT_MAX])
{
	const struct load_part new = load_requests(&gate->new);

	if (new.faults >= FAULTS_MIN &&new.faults == new.calls &&
	    !load_requests(&gate->old).faults)
		return SAY(GATE_FAILS, "it failed all of its %" PRIu64 " calls", new.calls);
	return SAY(GATE_PASSES, "%" PRIu64 " calls went well",
		   gate->new.calls - MIN(gate->new.faults, gate->new.calls));
}

enum gate_verdict gate_judge(struct gate *gate, struct gate_rule rule, uint64_t now_ms,
			     char why[static CELL_ERROR_TEXT_MAX])
{
	const struct load *new = &gate->new;
	uint64_t age_ms = now_ms - gate->opened_ms;
	bool is_idle = !new->calls && !gate->old.calls && !new->stuck_ms;

	if (!rule.is_undo) {
		enum gate_verdict verdict = compare(gate, rule, now_ms, why);

		if (verdict != GATE_PASSES)
			return verdict;
	}
	if (is_idle && !rule.needs_calls && age_ms >= IDLE_MS)
		return SAY(GATE_PASSES, "it is healthy, and gets no calls");
	if (age_ms < rule.wait_ms)
		return SAY(GATE_WAITS,
			   "watching for %" PRIu64 " s more; %" PRIu64 " calls so far",
			   (rule.wait_ms - age_ms + 999) / 1000, new->calls);
	if (rule.is_undo)
		return SAY(GATE_PASSES, "it is healthy");
	if (new->calls >= GATE_CALLS_MIN || rule.is_standby ||
	    (!rule.needs_calls && age_ms >= rule.wait_ms + PATIENCE_MS))
		return judge_end(gate, why);
	return SAY(rule.needs_calls ? GATE_LACKS_CALLS : GATE_WAITS,
		   "it has had %" PRIu64 " of the %d calls that the gate needs", new->calls,
		   GATE_CALLS_MIN);
}
