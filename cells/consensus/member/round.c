#include "round.h"

#include "../group/peers.h"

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
