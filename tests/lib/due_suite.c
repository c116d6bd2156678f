#include "due_suite.h"

#include "sim.h"

#include <stdio.h>
#include <sys/param.h>

#define SECOND CELL_TIME_SECOND
#define HOUR   (3600 * SECOND)
#define DAY    (24 * HOUR)
#define NODES  3
#define ITEMS  6
/* Each node's clock errs by up to this much, to either side. */
#define ERROR_US (2 * SECOND)
/* Time for the nodes to notice that items are due, and to do quick work on all of them. */
#define SLACK_US (2 * DUE_SKEW_US + SECOND * 2 * ITEMS)

enum state { ABSENT, QUEUED, DONE, GIVEN_UP };
enum nature { GOOD, REFUSED, FAILING };

struct row {
	enum state state;
	struct due_item item;
	uint64_t token;
	/* No node knows these. */
	enum nature nature;
	int64_t work_us;         /* of its next attempt */
	int64_t renewed, failed; /* when that last happened, by the true time */
};

struct node {
	int64_t error_us;
	bool is_frozen, is_cut_off;
	struct row *row; /* of its attempt; or NULL */
	uint64_t token;
	int64_t left_us, renew_at;
};

static struct world {
	const struct due_rules *rules;
	int64_t now;      /* the true time */
	int64_t ahead_us; /* of the mesh's time */
	bool is_server_down;
	bool was_set_back; /* so a pause may end early */
	uint64_t n_claims;
	struct row rows[ITEMS];
	struct node nodes[NODES];
} world;

static cell_time clock_of(const struct node *node)
{
	return 1000 * DAY + world.now + world.ahead_us + node->error_us;
}

/* ---- a node ---- */

static void lease_store(struct node *node)
{
	node->row->item.at = due_lease_end(world.rules, clock_of(node));
	node->row->renewed = world.now;
	node->renew_at = world.now + world.rules->lease_us / 3;
}

static void attempt_begin(struct node *node, struct row *row)
{
	const int64_t pause_us = due_pause_us(world.rules, row->item.attempts);

	if (row->item.is_claimed)
		claim(world.now - row->renewed >= world.rules->lease_us - 2 * ERROR_US,
		      "a holder has lost its item early");
	else if (row->item.attempts && !world.was_set_back)
		claim(world.now - row->failed >= pause_us - 2 * ERROR_US, "a pause was cut");
	row->item.is_claimed = true;
	row->item.attempts++;
	row->token = node->token = ++world.n_claims;
	node->row = row;
	node->left_us = row->work_us;
	row->work_us = 0;
	lease_store(node);
}

static void attempt_end(struct node *node)
{
	struct row *row = node->row;
	const bool is_refused = !world.is_server_down && row->nature == REFUSED;

	node->row = NULL;
	if (row->token != node->token)
		return;
	row->item.is_claimed = false;
	row->item.at = clock_of(node) + due_pause_us(world.rules, row->item.attempts);
	row->failed = world.now;
	if (!world.is_server_down && row->nature == GOOD)
		row->state = DONE;
	else if (due_gives_up(world.rules, row->item.attempts, is_refused))
		row->state = GIVEN_UP;
}

/* As a scan of an index: the first item that waits hides all others up to the horizon. */
static void queue_look(struct node *node)
{
	const cell_time now = clock_of(node), horizon = due_horizon(world.rules, now);
	cell_time first_waiting = CELL_TIME_MAX;

	for (struct row *row = world.rows; row < world.rows + ITEMS; row++)
		if (row->state == QUEUED &&
		    due_step_of(world.rules, row->item, now) == DUE_WAIT)
			first_waiting = MIN(first_waiting, row->item.at);
	for (struct row *row = world.rows; row < world.rows + ITEMS; row++) {
		const enum due_step step = due_step_of(world.rules, row->item, now);

		if (row->state != QUEUED)
			continue;
		if (row->item.at > first_waiting && row->item.at <= horizon)
			continue;
		if (step == DUE_SHORTEN_LEASE)
			row->item.at = due_lease_end(world.rules, now);
		else if (step == DUE_CLAIM && !node->row)
			attempt_begin(node, row);
	}
}

static void node_step(struct node *node)
{
	if (node->is_frozen)
		return;
	node->left_us -= SECOND;
	if (node->is_cut_off)
		return;
	if (node->row && node->left_us <= 0)
		attempt_end(node);
	if (node->row && node->row->token == node->token && world.now >= node->renew_at)
		lease_store(node);
	queue_look(node);
}

/* ---- the world ---- */

static void world_begin(const struct due_rules *rules, const char *scene)
{
	(void)snprintf(sim.scene, sizeof sim.scene, "%s", scene);
	world = (struct world){ .rules = rules };
	for (size_t i = 0; i < NODES; i++)
		world.nodes[i].error_us = (int64_t)draw(2 * ERROR_US) - ERROR_US;
}

static void run_for(int64_t span_us)
{
	for (const int64_t end = world.now + span_us; world.now < end; world.now += SECOND) {
		const size_t first = draw(NODES);

		sim.step++;
		for (size_t i = 0; i < NODES; i++)
			node_step(&world.nodes[(first + i) % NODES]);
	}
}

static struct row *item_add(enum nature nature, int64_t work_us)
{
	struct row *row = world.rows;

	while (row->state != ABSENT)
		row++;
	*row = (struct row){ .state = QUEUED,
			     .item.at = clock_of(&world.nodes[draw(NODES)]),
			     .nature = nature,
			     .work_us = work_us };
	return row;
}

static struct node *holder_await(const struct row *row)
{
	struct node *node = world.nodes;

	for (int64_t waited_us = 0; !row->item.is_claimed; waited_us += SECOND) {
		claim(waited_us < SLACK_US, "nobody claims a new item");
		run_for(SECOND);
	}
	while (node->row != row)
		node++;
	return node;
}

static bool has_overdue_item(void)
{
	for (const struct row *row = world.rows; row < world.rows + ITEMS; row++)
		if (row->state == QUEUED &&
		    due_is_overdue(row->item.at, clock_of(world.nodes)))
			return true;
	return false;
}

/* A good item may be given up only after all of its attempts. */
static bool has_ended_well(const struct row *row)
{
	return row->state == DONE ||
	       (row->state == GIVEN_UP && row->item.attempts == world.rules->max_attempts);
}

/* ---- the scenes ---- */

static void clock_is_mended(const struct due_rules *rules)
{
	const int64_t longest_us = MAX(rules->lease_us, rules->max_pause_us);
	const int64_t limit_us = longest_us + rules->lease_us + SLACK_US;
	const struct row *deferred, *living, *lost;
	struct node *holder;

	world_begin(rules, "a clock is ahead and is mended");
	world.ahead_us = (int64_t)draw(draw_percent(50) ? (uint64_t)longest_us : 30 * DAY);
	living = item_add(GOOD, 2 * limit_us);
	holder = holder_await(living);
	lost = item_add(GOOD, DAY);
	holder_await(lost)->is_frozen = true;
	world.is_server_down = true;
	deferred = item_add(GOOD, 0);
	(void)holder_await(deferred);
	run_for(SECOND);

	world.is_server_down = false;
	world.ahead_us = 0;
	world.was_set_back = true;
	if (draw_percent(50))
		lease_store(holder); /* its item then comes first in the index */
	run_for(limit_us);
	claim(lost->state == DONE && lost->item.attempts == 2);
	claim(has_ended_well(deferred));
	run_for(limit_us);
	claim(living->state == DONE && living->item.attempts == 1);
}

static void holder_is_away(const struct due_rules *rules, bool is_frozen)
{
	struct row *row;
	struct node *holder;

	world_begin(rules, is_frozen ? "a holder is frozen" : "a holder is cut off");
	row = item_add(GOOD, 4 * rules->lease_us);
	holder = holder_await(row);
	run_for((int64_t)draw(2 * (uint64_t)rules->lease_us));
	holder->is_frozen = is_frozen;
	holder->is_cut_off = !is_frozen;
	row->work_us = 10 * rules->lease_us;
	run_for(rules->lease_us + DUE_SKEW_US);
	claim(row->item.attempts == 2, "nobody has taken the item over");

	holder->is_frozen = holder->is_cut_off = false;
	run_for(10 * rules->lease_us + SLACK_US);
	claim(row->state == DONE && row->item.attempts == 2);
}

static void server_is_down(const struct due_rules *rules)
{
	world_begin(rules, "the server is down for a day");
	world.is_server_down = true;
	for (size_t i = 0; i < ITEMS; i++)
		(void)item_add(GOOD, 0);
	run_for(DAY);
	claim(!has_overdue_item());
	world.is_server_down = false;
	run_for(rules->max_pause_us + SLACK_US);
	for (size_t i = 0; i < ITEMS; i++)
		claim(has_ended_well(&world.rows[i]));
}

static void nodes_are_down(const struct due_rules *rules)
{
	const struct row *row;

	world_begin(rules, "all nodes are down for a day");
	row = item_add(GOOD, 0);
	world.now += DAY;
	claim(has_overdue_item());
	run_for(SLACK_US);
	claim(row->state == DONE && !has_overdue_item());
}

static void items_are_bad(const struct due_rules *rules)
{
	const struct row *refused, *failing;

	world_begin(rules, "bad items are among good ones");
	refused = item_add(REFUSED, 0);
	failing = item_add(FAILING, 0);
	for (size_t i = 2; i < ITEMS; i++)
		(void)item_add(GOOD, 0);
	run_for(SLACK_US);
	for (size_t i = 2; i < ITEMS; i++)
		claim(world.rows[i].state == DONE);
	claim(refused->state == GIVEN_UP && refused->item.attempts == 1);

	run_for((rules->max_attempts ?: 20) * (rules->max_pause_us + DUE_SKEW_US));
	if (rules->max_attempts)
		claim(failing->state == GIVEN_UP &&
		      failing->item.attempts == rules->max_attempts);
	else
		claim(failing->state == QUEUED && failing->item.attempts >= 20);
}

void due_suite_run(const struct due_rules *rules, uint64_t seed)
{
	sim_begin(seed);
	clock_is_mended(rules);
	holder_is_away(rules, true);
	holder_is_away(rules, false);
	server_is_down(rules);
	nodes_are_down(rules);
	items_are_bad(rules);
}
