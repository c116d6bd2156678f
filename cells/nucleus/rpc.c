/* The methods of proto/nucleus.proto, in its order. */
#include "capable.h"
#include "deploy.h"
#include "distances.h"
#include "foreign.h"
#include "local.h"
#include "merge.h"
#include "peers.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/foreign.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Who asks wants to know how busy instances are now, not at the last heartbeat. */
#define FRESH_MS 1000
/* A registration that is told again and again need not be so more often. */
#define LEASE_MIN_MS 1000

/* Each node has a nucleus of its own to ask: who waits here takes the place of our programs.
 */
static int check_here(struct cell_call *call, const struct nucleus *nucleus)
{
	return strcmp(cell_call_peer(call)->node, nucleus->node) == 0
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "only programs on %s may call its nucleus",
				     nucleus->node);
}

static int check(struct cell_call *call, const struct nucleus *nucleus,
		 const struct nucleus_query *in)
{
	int err = check_here(call, nucleus);

	return err ? err : directory_query_check(in, cell_error_slot(call));
}

static int send_all(struct cell_call *call, const struct nucleus *nucleus,
		    const struct nucleus_query *in, const struct mesh_offers *offers,
		    struct nucleus_entry_sink *out);

/* Nothing is like IN: that is so when all nodes were heard. */
static int await_some(struct cell_call *call, struct nucleus *nucleus,
		      const struct nucleus_query *in)
{
	struct cell_call *within = cell_within_ms(call, NUCLEUS_HEAR_MS);
	struct nucleus_query one = *in;
	bool is_late = false;

	one.limit = 1;
	for (;;) {
		struct cell_arena_mark mark = cell_mark(call);
		struct nucleus_entry *entries;
		size_t n;
		int err = directory_find(nucleus->directory, &one, cell_arena(call), &entries,
					 &n);

		cell_rewind(call, mark);
		/* No memory: who sends them says so. */
		if (err || n || !directory_unheard(nucleus->directory, false))
			return 0;
		if (is_late)
			return directory_check_heard(nucleus->directory,
						     cell_error_slot(call));
		is_late = !nucleus_wait(nucleus, within);
	}
}

/* IN has a capability in place of a cell. */
static int discover_for_call(struct cell_call *call, struct nucleus *nucleus,
			     const struct nucleus_query *in, struct nucleus_entry_sink *out)
{
	const struct nucleus_query query = { .cell = "",
					     .node = in->node,
					     .n_capabilities = 1,
					     .capabilities = &in->cell,
					     .passing = true };
	int err = check(call, nucleus, &query);

	if (err)
		return err;
	if (foreign_has_prefix(in->node))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a call to another mesh must name its cell; `cell discover %s` finds it",
			in->cell);
	err = local_refill(nucleus, call, FRESH_MS) ?: await_some(call, nucleus, &query);
	return err ? err : capable_send(call, nucleus, &query, out);
}

static int discover(struct cell_call *call, void *self, const struct nucleus_query *in,
		    struct nucleus_entry_sink *out)
{
	struct nucleus *nucleus = self;
	struct mesh_offers offers;
	int err;

	if (strchr(in->cell, ':'))
		return discover_for_call(call, nucleus, in, out);
	err = check(call, nucleus, in);
	if (!err)
		err = foreign_discover(call, nucleus, in, &offers);
	if (!err)
		err = local_refill(nucleus, call, FRESH_MS);
	/* Other members have no say in what runs here, or in another mesh. */
	if (!err && !offers.n_offers && !foreign_has_prefix(in->node) &&
	    strcmp(in->node, nucleus->node) != 0)
		err = await_some(call, nucleus, in);
	return err ? err : send_all(call, nucleus, in, &offers, out);
}

/* ---- watching -------------------------------------------------------------- */

static int by_index_first(const void *a, const void *b)
{
	const struct nucleus_entry *x = a, *y = b;

	return x->index < y->index ? -1 : x->index > y->index;
}

/*
 * A watcher has no OFFERS, and gets the entries ordered by index: whichever is the last that
 * he gets, all that he has not got come after it.
 */
static int send_all(struct cell_call *call, const struct nucleus *nucleus,
		    const struct nucleus_query *in, const struct mesh_offers *offers,
		    struct nucleus_entry_sink *out)
{
	struct nucleus_entry *entries;
	size_t n;
	int err = directory_find(nucleus->directory, in, cell_arena(call), &entries, &n);

	if (!err && offers && offers->n_offers)
		err = merge_offers(&entries, &n, offers, in, nucleus->node, cell_arena(call));
	if (err)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory for the answer");
	if (!offers && n > 1)
		qsort(entries, n, sizeof entries[0], by_index_first);
	for (size_t i = 0; !err && i < n; i++)
		err = nucleus_entry_send(out, &entries[i]);
	return err;
}

static int start_over(struct cell_call *call, const struct nucleus *nucleus,
		      const struct nucleus_query *in, uint64_t *index,
		      struct nucleus_entry_sink *out)
{
	struct nucleus_entry mark = {
		.kind = NUCLEUS_ENTRY_KIND_RESET, .cell = "", .node = "", .reason = ""
	};
	int err = nucleus_entry_send(out, &mark);

	*index = directory_index(nucleus->directory);
	if (!err)
		err = send_all(call, nucleus, in, NULL, out);
	mark.kind = NUCLEUS_ENTRY_KIND_CURRENT;
	mark.index = *index;
	return err ? err : nucleus_entry_send(out, &mark);
}

/* All changes that there are by now. */
static int send_changes(struct cell_call *call, const struct nucleus *nucleus,
			const struct nucleus_query *in, uint64_t *index,
			struct nucleus_entry_sink *out)
{
	int err = 0;

	while (!err) {
		struct cell_arena_mark mark = cell_mark(call);
		struct nucleus_entry entry;
		int next = directory_next(nucleus->directory, in, index, cell_arena(call),
					  &entry);

		if (next == DIRECTORY_CHANGE)
			err = nucleus_entry_send(out, &entry);
		else if (next == DIRECTORY_LOST)
			err = start_over(call, nucleus, in, index, out);
		else if (next < 0)
			err = cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
					  "no memory for a change");
		cell_rewind(call, mark);
		if (next == DIRECTORY_NOTHING)
			break;
	}
	return err;
}

static int watch(struct cell_call *call, void *self, const struct nucleus_query *in,
		 struct nucleus_entry_sink *out)
{
	struct nucleus *nucleus = self;
	struct watcher watcher = { 0 };
	struct nucleus_query query = *in;
	uint64_t index = in->after;
	int err = check(call, nucleus, in);

	if (!err && foreign_has_prefix(in->node))
		err = cell_refuse(call, CELL_INVALID_ARGUMENT,
				  "another mesh cannot be watched");
	if (!err && nucleus->watchers.n == NUCLEUS_WATCHERS_MAX)
		err = cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "%u watch already, limit %d",
				  nucleus->watchers.n, NUCLEUS_WATCHERS_MAX);
	if (err)
		return err;
	query.limit = 0;
	watchers_add(&nucleus->watchers, &watcher);
	cell_idle_begin(call);
	while (!err) {
		err = send_changes(call, nucleus, &query, &index, out);
		if (!err)
			err = cell_event_wait(call, &watcher.event);
	}
	cell_idle_end(call);
	watchers_remove(&nucleus->watchers, &watcher);
	return err;
}

/* ---- the rest -------------------------------------------------------------- */

static int register_(struct cell_call *call, void *self,
		     const struct nucleus_registration *in, struct nucleus_lease *out)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct nucleus *nucleus = self;
	uint64_t lease_ms =
		in->lease_ms && in->lease_ms < LEASE_MIN_MS ? LEASE_MIN_MS : in->lease_ms;
	struct tags *tags;
	int err;

	if (peer->is_outside || strcmp(peer->node, nucleus->node) != 0)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only an instance on this node may register, and only itself");
	err = tags_new(&tags, in->labels, in->n_labels, in->capabilities, in->n_capabilities,
		       cell_error_slot(call));
	if (!err)
		err = local_register(nucleus, peer->instance, tags, lease_ms,
				     cell_error_slot(call));
	if (err)
		return err;
	peers_wake(nucleus);
	*out = (struct nucleus_lease){ .lease_ms = lease_ms };
	return 0;
}

/*
 * Of this node's owner, or (BY_NUCLEI) of a nucleus that asks for its own. What this one asks
 * others for is for its owner alone: no node acts through it where it may not act itself.
 */
static int check_order(struct cell_call *call, const char *cell, bool by_nuclei)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (!peer->is_owner && !(by_nuclei && strcmp(peer->cell, "nucleus") == 0))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only the owner of a node may start and stop instances through "
			"nucleus");
	return directory_name_is_valid(cell)
		       ? 0
		       : cell_refuse(call, CELL_INVALID_ARGUMENT,
				     "'%.63s' is not a valid cell name", cell);
}

/* All nodes, or (ONLY_NAMES) who they are; or it takes too long. */
static void await_nodes(struct cell_call *call, struct nucleus *nucleus, bool only_names)
{
	struct cell_call *within = cell_within_ms(call, NUCLEUS_HEAR_MS);
	const char *unheard;

	do
		unheard = directory_unheard(nucleus->directory, false);
	while (unheard && !(only_names && *unheard) && nucleus_wait(nucleus, within));
}

/* What was NOT_FOUND may be on a node that was not heard. */
static int unless_unheard(struct cell_call *call, const struct nucleus *nucleus, int err)
{
	int unheard = err == CELL_NOT_FOUND ? directory_check_heard(nucleus->directory,
								    cell_error_slot(call))
					    : 0;

	return unheard ? unheard : err;
}

static int deploy(struct cell_call *call, void *self, const struct nucleus_deploy_request *in,
		  struct nucleus_entry_sink *out)
{
	int err = check_order(call, in->cell, false);

	if (err)
		return err;
	await_nodes(call, self, false);
	return unless_unheard(call, self, deploy_more(call, self, in, out));
}

static int withdraw(struct cell_call *call, void *self,
		    const struct nucleus_withdraw_request *in, struct nucleus_entry_sink *out)
{
	int err = check_order(call, in->cell, false);

	if (err)
		return err;
	await_nodes(call, self, false);
	return unless_unheard(call, self, deploy_fewer(call, self, in, out));
}

static int distances(struct cell_call *call, void *self, struct nucleus_distance_list *out)
{
	int err = check_here(call, self);

	return err ? err : distances_ask(call, self, out);
}

/* Another nucleus asks for this node only: none is a way to a third one. */
static int list_instances(struct cell_call *call, void *self,
			  const struct nucleus_list_request *in,
			  struct core_instance_page *out)
{
	const struct nucleus *nucleus = self;
	const struct core_list_request list = {
		.cell = in->list ? in->list->cell : "",
		.after = in->list ? in->list->after : 0,
		.after_name = "",
	};
	struct cell_call *there;
	int err;

	if (!in->node[0] || strcmp(in->node, nucleus->node) == 0)
		return core_list_instances(call, &list, out);
	err = check_here(call, nucleus);
	if (err)
		return err;
	there = nucleus_to(call, in->node);
	return there ? nucleus_list_instances(there,
					      &(struct nucleus_list_request){ .node = "",
									      .list = &list },
					      out)
		     : no_memory(cell_error_slot(call), "a call");
}

static int start(struct cell_call *call, void *self, const struct nucleus_start_request *in,
		 struct nucleus_entry *out)
{
	int err = check_order(call, in->cell, true);

	return err ? err : deploy_start(call, self, in->cell, out);
}

static int stop(struct cell_call *call, void *self, const struct nucleus_stop_request *in,
		struct nucleus_entry *out)
{
	int err = check_order(call, in->cell, true);

	return err ? err : deploy_stop(call, self, in->cell, in->instance, in->drain_ms, out);
}

static int nodes(struct cell_call *call, void *self, struct nucleus_node_list *out)
{
	struct nucleus *nucleus = self;
	struct nucleus_node *list;
	size_t n;

	await_nodes(call, nucleus, true);
	if (directory_nodes(nucleus->directory, clock_ms(CLOCK_MONOTONIC), cell_arena(call),
			    &list, &n))
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory for the nodes");
	*out = (struct nucleus_node_list){ .n_nodes = n,
					   .nodes = list,
					   .preserving = peers_are_preserving(nucleus) };
	return 0;
}

const struct nucleus_handlers nucleus_handlers = {
	.discover = discover,
	.watch = watch,
	.register_ = register_,
	.nodes = nodes,
	.distances = distances,
	.list_instances = list_instances,
	.deploy = deploy,
	.withdraw = withdraw,
	.start = start,
	.stop = stop,
};
