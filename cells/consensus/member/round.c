#include "round.h"

#include "../group/peers.h"

#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* For an answer, and a connection before it. */
#define ANSWER_MS 1000

/* Each call has a hold on it: who asked may have left. */
struct asking {
	struct round round;
	char without[FOUND_NODE_MAX];
	bool is_over; /* nobody waits any more */
	struct cell_event ended;
	size_t n_holds;
};

struct asked {
	struct asking *asking;
	char node[FOUND_NODE_MAX];
};

static int ask_one(struct cell_call *call, const struct round *round,
		   struct consensus_standing *ret_standing)
{
	const struct consensus_founding founding = { .n_cluster = sizeof round->cluster,
						     .cluster = round->cluster,
						     .without = round->without };
	const struct consensus_question question = { .seeks = round->seeks };

	switch (round->order) {
	case FOUND_PROMISE: return consensus_promise(call, &founding, ret_standing);
	case FOUND_RELEASE: return consensus_release(call, &founding, ret_standing);
	default: return consensus_ask(call, &question, ret_standing);
	}
}

static void let_go(struct asking *asking)
{
	if (--asking->n_holds == 0)
		free(asking);
	else if (asking->n_holds == 1 && !asking->is_over)
		cell_event_set(&asking->ended);
}

static void ask_task(struct cell_call *call, void *userdata)
{
	struct asked *asked = userdata;
	struct asking *asking = asked->asking;
	const struct round *round = &asking->round;
	struct consensus_standing standing;

	cell_idle_begin(call);
	if (!asking->is_over &&
	    ask_one(cell_within_ms(peers_call(call, asked->node), ANSWER_MS), round,
		    &standing) == 0 &&
	    !asking->is_over && round->hear)
		round->hear(round->userdata, asked->node, &standing);
	cell_idle_end(call);
	let_go(asking);
	free(asked);
}

static void ask_node(struct asking *asking, struct cell_call *root, const char *node)
{
	struct asked *asked = calloc(1, sizeof *asked);

	if (!asked)
		return;
	asked->asking = asking;
	(void)snprintf(asked->node, sizeof asked->node, "%s", node);
	asking->n_holds++;
	if (cell_spawn_task(root, ask_task, asked)) {
		asking->n_holds--;
		free(asked);
	}
}

void round_ask(const struct round *round, struct nodes nodes, struct cell_call *call,
	       struct cell_call *root)
{
	struct asking *asking = calloc(1, sizeof *asking);

	if (!asking)
		return;
	asking->round = *round;
	(void)snprintf(asking->without, sizeof asking->without, "%s",
		       round->without ? round->without : "");
	asking->round.without = asking->without;
	asking->n_holds = 1;
	for (size_t i = 0; i < nodes.n; i++)
		ask_node(asking, root, nodes.names[i]);
	if (asking->n_holds > 1)
		(void)cell_event_wait(call, &asking->ended);
	asking->is_over = true;
	let_go(asking);
}

struct survey {
	struct cell_arena *arena;
	struct consensus_standing *standings;
	size_t n;
	bool lacks_memory;
};

static void survey_hear(void *userdata, const char *node,
			const struct consensus_standing *standing)
{
	struct survey *survey = userdata;
	uint8_t *cluster = cell_arena_alloc(survey->arena, standing->n_cluster + 1);
	struct consensus_standing *copy = &survey->standings[survey->n++];

	*copy = *standing;
	copy->node = cell_arena_strdup(survey->arena, node);
	copy->leader_node = cell_arena_strdup(survey->arena, standing->leader_node);
	copy->cluster = cluster;
	copy->n_tried = 0;
	survey->lacks_memory |= !cluster || !copy->node || !copy->leader_node;
	if (cluster && standing->n_cluster)
		memcpy(cluster, standing->cluster, standing->n_cluster);
}

int round_survey(struct cell_call *call, struct cell_call *root, const char *own,
		 struct consensus_standing **ret_standings, size_t *ret_n)
{
	struct survey survey = { .arena = cell_arena(call) };
	const struct round round = { .order = FOUND_ASK,
				     .hear = survey_hear,
				     .userdata = &survey };
	struct nodes nodes;
	int err = nodes_of_mesh(call, own, &nodes);

	if (err)
		return err;
	survey.standings =
		cell_arena_calloc(survey.arena, nodes.n + 1, sizeof *survey.standings);
	if (survey.standings)
		round_ask(&round, nodes, call, root);
	if (!survey.standings || survey.lacks_memory)
		return no_memory(cell_error_slot(call), "the answers of %zu nodes", nodes.n);
	*ret_standings = survey.standings;
	*ret_n = survey.n;
	return 0;
}
