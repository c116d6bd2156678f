#include "layout.h"

#include <string.h>

#define BIT(member) (UINT32_C(1) << (member))

struct planner {
	struct layout *layout;
	int loads[RAFT_MEMBERS_MAX]; /* copies of each member */
	uint32_t staying, silent, unknown;
};

uint32_t layout_members_in(const struct layout *layout, const char *region)
{
	uint32_t set = 0;

	for (size_t i = 0; i < layout->n_members; i++) {
		const struct layout_member *member = &layout->members[i];

		if (!member->is_leaving &&
		    (!region || (member->region && strcmp(member->region, region) == 0)))
			set |= BIT(i);
	}
	return set;
}

static void want(struct planner *planner, struct layout_log *log, uint32_t set)
{
	for (size_t i = 0; i < planner->layout->n_members; i++)
		planner->loads[i] += !!(set & BIT(i)) - !!(log->wanted & BIT(i));
	log->wanted = set;
}

/* ---- each log gets its copies ---- */

/* The member of SET with the fewest copies (SIGN 1), or the most (-1). */
static uint32_t pick(const struct planner *planner, uint32_t set, int sign)
{
	const int *loads = planner->loads;
	int best = __builtin_ctz(set);

	for (int i = best; i < RAFT_MEMBERS_MAX; i++)
		if (set & BIT(i) && sign * loads[i] < sign * loads[best])
			best = i;
	return BIT(best);
}

/* N members of AMONG, or all of them. Those that hold LOG come first. */
static uint32_t choose(const struct planner *planner, const struct layout_log *log,
		       uint32_t among, unsigned n)
{
	uint32_t set = log->holders & among;

	while ((unsigned)__builtin_popcount(set) > n)
		set &= ~pick(planner, set & planner->silent ?: set, -1);
	while ((unsigned)__builtin_popcount(set) < n && among & ~set)
		set |= pick(planner, among & ~set & ~planner->silent ?: among & ~set, 1);
	return set;
}

static uint32_t choose_all(const struct planner *planner, const struct layout_log *log)
{
	uint32_t set = 0;

	if (!log->n_regions)
		return choose(planner, log, planner->staying, log->copies);
	/* That holder may be in the very region that seems to lack a copy. */
	if (log->holders & planner->staying & planner->unknown)
		return log->holders & planner->staying;
	if (log->has_home) {
		set = layout_members_in(planner->layout, log->regions[0]);
		return choose(planner, log, set, log->copies) ?: log->holders;
	}
	for (size_t i = 0; i < log->n_regions; i++)
		set |= choose(planner, log,
			      layout_members_in(planner->layout, log->regions[i]), 1);
	/* No region has a member, but the log must be somewhere. */
	return set ?: log->holders & planner->staying ?: choose(planner, log, planner->staying, 1);
}

/* ---- even shares ---- */

struct move {
	struct layout_log *log;
	int from, to;
	int worth;
};

static bool may_move(const struct layout *layout, const struct layout_log *log, uint32_t both)
{
	for (size_t i = 0; i < log->n_regions; i++)
		if ((layout_members_in(layout, log->regions[i]) & both) == both)
			return true;
	return !log->n_regions;
}

/*
 * Best is a move that only corrects this plan, as it costs nothing. Then the larger
 * difference counts, and then that the log keeps its other copies. 0 = it does not help.
 */
static int worth_of(const struct planner *planner, const struct layout_log *log, int from,
		    int to)
{
	int difference = planner->loads[from] - planner->loads[to];
	bool is_free = !(log->holders & BIT(from)) || log->holders & BIT(to);

	if (difference < 2 || !may_move(planner->layout, log, BIT(from) | BIT(to)))
		return 0;
	return is_free << 24 | difference << 1 | (log->wanted == log->holders);
}

static struct move best_move(const struct planner *planner)
{
	const struct layout *layout = planner->layout;
	uint32_t able = planner->staying & ~planner->silent;
	struct move best = { 0 };

	for (struct layout_log *log = layout->logs; log < layout->logs + layout->n_logs;
	     log++)
		for (uint32_t from = able & log->wanted; from; from &= from - 1)
			for (uint32_t to = able & ~log->wanted; to; to &= to - 1) {
				struct move move = { log, __builtin_ctz(from),
						     __builtin_ctz(to), 0 };

				move.worth = worth_of(planner, log, move.from, move.to);
				if (move.worth > best.worth)
					best = move;
			}
	return best;
}

void layout_make(struct layout *layout)
{
	struct planner planner = { layout, .staying = layout_members_in(layout, NULL) };
	struct move move;

	for (size_t i = 0; i < layout->n_members; i++) {
		planner.silent |= layout->members[i].is_silent ? BIT(i) : 0;
		planner.unknown |= layout->members[i].region ? 0 : BIT(i);
	}
	for (size_t i = 0; i < layout->n_logs; i++) {
		layout->logs[i].wanted = 0;
		want(&planner, &layout->logs[i], layout->logs[i].holders);
	}
	for (size_t i = 0; i < layout->n_logs; i++)
		want(&planner, &layout->logs[i], choose_all(&planner, &layout->logs[i]));
	for (int n = 0; n < LAYOUT_MOVES_MAX && (move = best_move(&planner)).log; n++)
		want(&planner, move.log, move.log->wanted ^ BIT(move.from) ^ BIT(move.to));
}
