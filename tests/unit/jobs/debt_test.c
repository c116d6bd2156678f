/* All orders of cuts, errors, successes and deploys, beside a model that knows the truth. */
#include "jobs/debt.h"

#include "test.h"

#include <stdlib.h>

#define DEPTH 5

/* The calls of each version: the first, then with a step added, removed, renamed and moved.
 */
static const char *const versions[] = { "abc", "axbc", "ac", "ayc", "acb" };
enum { N_VERSIONS = sizeof versions / sizeof *versions, REORDERED = N_VERSIONS - 1 };
static const char *const names[] = { "a", "b", "c", "x", "y" };

enum event { CUT, TRANSIENT, PERMANENT, SUCCESS };

struct world {
	struct step steps[DEPTH + 1], debts[DEPTH];
	size_t n_steps, n_debts;
	size_t version;
	int64_t attempt;
	bool is_old;   /* the program does not say which step it begins */
	bool is_mixed; /* each attempt may be in a program of either age */
	unsigned owed; /* the truth: a bit for each letter */
};

/* The reordered version has the names of the first, and so its digest. */
static struct ledger ledger_of(const struct world *world)
{
	return (struct ledger){ .history = { .steps = world->steps,
					     .n_steps = world->n_steps },
				.version = world->version % REORDERED + 1 };
}

static int by_key(const void *a, const void *b)
{
	const struct step *x = a, *y = b;

	return (int)x->kind - (int)y->kind ?: strcmp(x->name, y->name);
}

static void step_put(struct world *world, struct step step)
{
	size_t at = 0;

	while (at < world->n_steps && by_key(&world->steps[at], &step))
		at++;
	world->n_steps += at == world->n_steps;
	world->steps[at] = step;
	qsort(world->steps, world->n_steps, sizeof step, by_key);
}

static const char *next_step(const struct world *world)
{
	const struct ledger ledger = ledger_of(world);

	for (const char *it = versions[world->version]; *it; it++) {
		const char *name = names[strcspn("abcxy", (char[]){ *it, '\0' })];

		if (!cell_jobs_history_find(&ledger.history, STEP_CALL, name, 1))
			return name;
	}
	return NULL;
}

static uint64_t token_of(const struct world *world)
{
	if (world->is_old)
		return (uint64_t)world->attempt;
	return debt_token_tagged((uint64_t)world->attempt, DEBT_TAG_NAMED);
}

/* As cut_settle(). */
static void settle(struct world *world, bool was_cut)
{
	const struct ledger ledger = ledger_of(world);
	size_t n = 0;

	for (size_t i = 0; i < world->n_debts; i++) {
		struct step debt = world->debts[i];
		const enum debt_state state = debt_state_of(&ledger, &debt);

		debt.status = state == DEBT_UNSURE;
		if (debt_is_finding(&debt, state, false))
			world->debts[n++] = debt;
	}
	if (was_cut)
		n += debt_make(&ledger, token_of(world), &world->debts[n]);
	world->n_debts = n;
}

static void attempt(struct world *world, const char *name, enum event event)
{
	const unsigned bit = 1U << (*name - 'a');

	world->attempt++;
	if (!world->is_old)
		step_put(world, (struct step){ .kind = STEP_BEGUN,
					       .name = "",
					       .count = 1,
					       .text = name,
					       .until = 1,
					       .input_hash = token_of(world) });
	if (event == PERMANENT || event == SUCCESS)
		step_put(world, (struct step){ .kind = STEP_CALL,
					       .name = name,
					       .count = 1,
					       .at = world->attempt,
					       .status = event == PERMANENT });
	if (event == CUT)
		world->owed |= bit;
	if (event == SUCCESS)
		world->owed &= ~bit;
	settle(world, event == CUT);
}

/* A cancel or a failure may end the run at any point, and its debts are then the findings. */
static bool is_right(const struct world *world)
{
	unsigned named = 0;

	if (world->is_old || world->is_mixed)
		return world->n_debts || !world->owed;
	for (size_t i = 0; i < world->n_debts; i++)
		named |= 1U << (*world->debts[i].shape - 'a');
	return named == world->owed;
}

/* Returns the number of wrong states. A deploy may come before each attempt. */
static size_t walk(const struct world *world, unsigned depth, unsigned n_deploys)
{
	size_t n_wrong = !is_right(world);

	for (size_t version = 0; depth && version < N_VERSIONS; version++) {
		const bool is_deploy = version != world->version;

		if (is_deploy && !n_deploys)
			continue;
		for (enum event event = CUT; event <= SUCCESS; event++) {
			struct world next = *world;
			const char *name;

			next.version = version;
			name = next_step(&next);
			if (!name)
				break;
			attempt(&next, name, event);
			n_wrong += walk(&next, depth - 1, n_deploys - is_deploy);
			if (!next.is_mixed)
				continue;
			next.is_old = !next.is_old;
			n_wrong += walk(&next, depth - 1, n_deploys - is_deploy);
		}
	}
	return n_wrong;
}

TEST(owes_exactly_the_cut_steps_without_a_success)
{
	ck_assert_uint_eq(walk(&(struct world){ 0 }, DEPTH, 2), 0);
}

TEST(misses_no_cut_step_of_an_older_program)
{
	ck_assert_uint_eq(walk(&(struct world){ .is_old = true }, DEPTH, 2), 0);
}

TEST(misses_no_cut_step_in_rebuilds_and_rollbacks)
{
	for (int is_old = 0; is_old < 2; is_old++) {
		const struct world world = { .is_old = is_old, .is_mixed = true };

		ck_assert_uint_eq(walk(&world, DEPTH - 1, 2), 0);
	}
}

TEST(owes_nothing_for_a_cut_after_a_step)
{
	struct world world = { 0 };

	attempt(&world, "a", SUCCESS);
	settle(&world, true);
	ck_assert_uint_eq(world.n_debts, 0);
}

TEST(owes_a_step_of_an_older_program_that_may_come_before_an_open_wait)
{
	struct world world = { .is_old = true };

	step_put(&world, (struct step){ .kind = STEP_AWAIT,
					.name = "paid",
					.count = 1,
					.until = RUN_NEVER });
	attempt(&world, "x", CUT);
	ck_assert_uint_eq(world.n_debts, 1);
}

static bool is_named_when_done(const struct world *world)
{
	const struct ledger ledger = ledger_of(world);

	ck_assert_uint_eq(world->n_debts, 1);
	return debt_is_finding(world->debts, debt_state_of(&ledger, world->debts), true);
}

TEST(names_a_done_run_whose_cut_step_has_failed)
{
	for (int is_old = 0; is_old < 2; is_old++) {
		struct world world = { .is_old = is_old };

		attempt(&world, "a", CUT);
		attempt(&world, "a", PERMANENT);
		attempt(&world, "b", SUCCESS);
		ck_assert(is_named_when_done(&world));
	}
}

TEST(names_a_done_run_of_an_older_program_whose_cut_step_has_moved_and_failed)
{
	struct world world = { .is_old = true };

	attempt(&world, "a", SUCCESS);
	attempt(&world, "b", CUT);
	world.version = REORDERED;
	attempt(&world, "c", SUCCESS);
	attempt(&world, "b", PERMANENT);
	ck_assert(is_named_when_done(&world));
}

TEST(names_a_done_run_of_an_older_program_only_if_its_steps_have_changed)
{
	struct world same = { .is_old = true }, renamed;

	attempt(&same, "a", SUCCESS);
	attempt(&same, "b", CUT);
	renamed = same;
	renamed.version = 3;
	attempt(&same, "b", SUCCESS);
	attempt(&renamed, "y", SUCCESS);
	ck_assert(!is_named_when_done(&same));
	ck_assert(is_named_when_done(&renamed));
}

TEST(owes_nothing_for_a_cut_before_a_step)
{
	struct world world = { 0 };

	for (size_t i = 0; i < 2; i++) {
		world.attempt++;
		settle(&world, true);
		ck_assert_uint_eq(world.n_debts, 0);
		attempt(&world, names[i], SUCCESS);
	}
}

TEST(rules_out_a_cut_under_an_older_cell_only_if_the_run_shows_that)
{
	struct run run = { .token = debt_token(1, 7), .status = 14, .error = "busy" };

	ck_assert(debt_is_ruled_out(&run, 7));
	ck_assert(!debt_is_ruled_out(&run, 8));
	run.error = DEBT_LOST_ELSEWHERE;
	ck_assert(!debt_is_ruled_out(&run, 7));
	run.error = "step 'a': busy";
	ck_assert(debt_is_ruled_out(&run, 7));
	ck_assert(!debt_is_ruled_out(&run, 8));
	run_set_note(&run, RUN_NOTE_IN_STEP);
	ck_assert(!debt_is_ruled_out(&run, 7));
}
