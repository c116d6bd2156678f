/* How the copies are: each celldb reports on its own, and judge.c sums that up. */
#include "upkeep.h"

#include "../gossip/gossip.h"
#include "../peers.h"
#include "../raft/replica.h"
#include "judge.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

#define ASK_MS 2000
/* Between two surveys for the health; there is one each second while something is wrong. */
#define ROUND_MS 3000

static int gossip_report(struct celldb *celldb, struct cell_call *call,
			 struct upkeep_known *ret)
{
	const struct gossip_lag *lags = NULL;
	const char **nodes;
	size_t n = 0;
	int r = gossip_lags(celldb->modes.gossip, call, &lags, &n);

	nodes = cell_arena_calloc(cell_arena(call), n + 1, sizeof *nodes);
	if (r < 0 || !nodes)
		return no_memory(cell_error_slot(call), "a survey");
	*ret = (struct upkeep_known){ .database = "gossip",
				      .state = CELLDB_COPY_STATE_PEER,
				      .nodes = nodes,
				      .trouble = "" };
	nodes[ret->n_nodes++] = peers_self(celldb->context.peers);
	for (size_t i = 0; i < n; i++) {
		if (lags[i].n_tables || lags[i].silent_ms)
			nodes[ret->n_nodes++] = lags[i].node;
		if (lags[i].n_behind > ret->lag)
			ret->lag = lags[i].n_behind;
		if (*lags[i].trouble)
			ret->trouble = cell_arena_printf(cell_arena(call), "from %s: %s",
							 lags[i].node, lags[i].trouble);
	}
	return 0;
}

static int report_own(struct celldb *celldb, struct cell_call *call,
		      struct upkeep_report *ret)
{
	struct upkeep_known *all;
	int r = replicas_report(celldb->modes.replicas, call, ret);

	ret->keeps_homes = ret->holds_outboxes = true;
	if (r < 0 || !gossip_database(celldb->modes.gossip))
		return r;
	all = array_copy(cell_arena(call), ret->databases, ret->n_databases, 1, sizeof *all);
	ret->databases = all;
	if (!all)
		return no_memory(cell_error_slot(call), "a survey");
	return gossip_report(celldb, call, &all[ret->n_databases++]);
}

static int reports_gather(struct celldb *celldb, struct cell_call *call,
			  const char *const *nodes, size_t n, struct judge_report *reports)
{
	struct upkeep_survey_future *futures =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *futures);
	struct cell_call *to;

	if (!futures)
		return no_memory(cell_error_slot(call), "a survey");
	for (size_t i = 0; i < n; i++) {
		reports[i].node = nodes[i];
		if (peers_to(celldb->context.peers, call, nodes[i], &to) == 0)
			futures[i] = upkeep_survey_start(cell_within_ms(to, ASK_MS));
		else
			reports[i].silence = judge_untrusted;
	}
	for (size_t i = 0; i < n; i++) {
		int r = 0;

		if (!reports[i].silence)
			r = upkeep_survey_wait(&futures[i], &reports[i].report);
		if (r == CELL_PERMISSION_DENIED)
			reports[i].silence = judge_untrusted;
		else if (r < 0)
			reports[i].silence =
				cell_arena_strdup(cell_arena(call), cell_error(call)->text)
					?: "";
	}
	return 0;
}

/* Of this node, and of N others. */
static int survey(struct celldb *celldb, struct cell_call *call, const char *const *nodes,
		  size_t n, struct celldb_copy_list *out)
{
	struct judge_report *reports =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *reports);
	int r;

	if (reports)
		r = report_own(celldb, call, &reports[n].report);
	else
		r = no_memory(cell_error_slot(call), "a survey");
	if (r == 0)
		r = reports_gather(celldb, call, nodes, n, reports);
	if (r < 0)
		return r;
	reports[n].node = peers_self(celldb->context.peers);
	if (!judge_copies(reports, n + 1, out, cell_arena(call)))
		return no_memory(cell_error_slot(call), "a survey");
	return 0;
}

int survey_all(struct celldb *celldb, struct cell_call *call, struct celldb_copy_list *out)
{
	const char *const *nodes = NULL;
	size_t n = 0;
	int r = peers_list(celldb->context.peers, call, &nodes, &n);

	if (r < 0)
		return r;
	return survey(celldb, call, nodes, n, out);
}

/* ---- health ---- */

/* Only holders are asked, since a question starts a node's celldb. */
static int holders_survey(struct celldb *celldb, struct cell_call *call,
			  struct celldb_copy_list *out)
{
	const char **nodes = NULL, **node;
	struct upkeep_report own;
	size_t n = 0;
	int r = replicas_report(celldb->modes.replicas, call, &own);

	for (size_t i = 0; r == 0 && i < own.n_databases; i++)
		for (size_t k = 0; k < own.databases[i].n_nodes; k++) {
			const char *name = own.databases[i].nodes[k];

			if (strcmp(name, peers_self(celldb->context.peers)) == 0 ||
			    strings_have(nodes, n, name))
				continue;
			if (!(node = array_push(cell_arena(call), nodes, n)))
				return -ENOMEM;
			*node = name;
		}
	if (r < 0)
		return r;
	return survey(celldb, call, nodes, n, out);
}

/* An election or a restart is no trouble, so two surveys in a row must find one. */
static void survey_task(struct cell_call *call, void *userdata)
{
	struct celldb *celldb = userdata;
	struct survey *state = &celldb->survey;
	struct celldb_copy_list list;

	state->trouble.is_symptom = true;
	cell_idle_begin(call);
	if (holders_survey(celldb, call, &list) == 0 && !cell_call_is_cancelled(call)) {
		if (!list.n_troubles)
			health_clear(&celldb->context.health, &state->trouble);
		else if (state->was_troubled)
			health_set(&celldb->context.health, &state->trouble, "%s",
				   list.troubles[0]);
		state->was_troubled = list.n_troubles > 0;
	}
	cell_idle_end(call);
	state->next_ms = clock_ms(CLOCK_MONOTONIC) + (*state->trouble.text ? 0 : ROUND_MS);
}

void survey_look(struct celldb *celldb)
{
	if (replicas_have_logs(celldb->modes.replicas) &&
	    celldb->survey.next_ms <= clock_ms(CLOCK_MONOTONIC) &&
	    cell_spawn_task(celldb->context.call, survey_task, celldb) == 0)
		celldb->survey.next_ms = UINT64_MAX;
}

/* ---- the service ---- */

static int replica_of(struct celldb *celldb, struct cell_call *call, const char *name,
		      struct replica **ret)
{
	return peers_check(celldb->context.peers, call)
		       ?: replicas_get(celldb->modes.replicas, call, name, ret);
}

static int on_survey(struct cell_call *call, void *self, struct upkeep_report *out)
{
	struct celldb *celldb = self;

	return peers_check(celldb->context.peers, call) ?: report_own(celldb, call, out);
}

static int on_get_key(struct cell_call *call, void *self, const struct upkeep_key_name *in,
		      struct upkeep_key *out)
{
	struct replica *replica = NULL;

	return replica_of(self, call, in->database, &replica)
		       ?: replica_key_get(replica, call, in, out);
}

static int on_put_key(struct cell_call *call, void *self, const struct upkeep_key *in,
		      struct upkeep_done *)
{
	struct replica *replica = NULL;

	return replica_of(self, call, in->database, &replica)
		       ?: replica_key_put(replica, call, in);
}

static int on_get_hash(struct cell_call *call, void *self, const struct upkeep_audit *in,
		       struct upkeep_hash *out)
{
	struct replica *replica = NULL;

	return replica_of(self, call, in->database, &replica)
		       ?: replica_hash(replica, call, in, out);
}

const struct upkeep_handlers celldb_upkeep_handlers = {
	.survey = on_survey,
	.get_key = on_get_key,
	.put_key = on_put_key,
	.get_hash = on_get_hash,
};
