/* Two nodes rename one raft table at the same time. The linker replaces the engine. */
#include "nucleus/agent/rules_inside.h"

#include "ops_rules.cell.h"
#include "test.h"

#include <cell/internal/table/engine.h>

typeof(cell_invoke) __wrap_cell_invoke;
typeof(cell_sleep_ms) __wrap_cell_sleep_ms;
typeof(rules_engine_look) __wrap_rules_engine_look;
typeof(rules_plan_confirm) __wrap_rules_plan_confirm;

/* The engine gives these answers while another node takes the table. */
static struct race {
	bool is_in_look; /* else it is in the rename */
	int status;
	unsigned n_failures;
} race;
static bool is_renamed;

int __wrap_cell_invoke(struct cell_call *call, struct cell_ref *, const struct cell_method *,
		       const void *in, void *out)
{
	static const char *const due[] = { "article" };
	const struct ops_rename_request *request = in;
	struct ops_rename_reply *reply = out;

	*reply = (struct ops_rename_reply){ 0 };
	if (!request->of_all_nodes)
		return 0;
	if (race.n_failures && race.is_in_look == request->only_compare) {
		race.n_failures--;
		is_renamed = true;
		return cell_refuse(call, race.status, "no table blog/post");
	}
	if (!is_renamed)
		*reply = (struct ops_rename_reply){ .tables = due,
						    .n_tables = 1,
						    .has_moves = true };
	return 0;
}

int __wrap_cell_sleep_ms(struct cell_call *, uint64_t)
{
	return 0;
}

int __wrap_rules_engine_look(struct cell_call *, const char *, bool, bool *ret_is_asked)
{
	*ret_is_asked = true;
	return 0;
}

int __wrap_rules_plan_confirm(const struct rules_round *, struct cell_call *)
{
	return 0;
}

/* Whether the rollout that moves blog/post to feed/article must go back. */
static bool is_held_back(struct race next)
{
	static const char *const names[] = { "table blog/post", "table feed/article" };
	static struct nucleus nucleus;
	static struct holding feed = { .nucleus = &nucleus, .cell = "feed" };
	const struct ops_renamed renamed = { .item = names[1], .names = names, .n_names = 2 };
	const struct ops_declaration table = { .cell = "celldb", .name = "table article" };
	const struct ops_declarations version = {
		.items = &table, .n_items = 1, .renamed = &renamed, .n_renamed = 1
	};
	const struct plan plan = { .state = OPS_RELEASE_STATE_ROLLING_OUT,
				   .runs_here = true };
	struct rules_round round = { .holding = &feed, .plan = &plan, .wanted = &version };
	struct cell_call *call = cell_open("nucleus");

	list_init(&nucleus.agent.holdings);
	race = next;
	is_renamed = false;
	rules_names_match(&round, call, table_engine_default());
	cell_close(call);
	ck_assert(is_renamed);
	return round.holds_back;
}

TEST(a_version_starts_if_another_node_moves_its_table_during_the_look)
{
	ck_assert(!is_held_back((struct race){
		.is_in_look = true, .status = CELL_NOT_FOUND, .n_failures = 1 }));
}

TEST(a_version_starts_if_another_node_moves_its_table_during_the_rename)
{
	ck_assert(!is_held_back((struct race){ .status = CELL_NOT_FOUND, .n_failures = 1 }));
	ck_assert(!is_held_back((struct race){ .status = CELL_ABORTED, .n_failures = 1 }));
}

TEST(an_engine_that_keeps_failing_holds_the_version_back)
{
	ck_assert(is_held_back((struct race){
		.is_in_look = true, .status = CELL_NOT_FOUND, .n_failures = 1000 }));
}
