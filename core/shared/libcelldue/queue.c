#include <cell/internal/due_queue.h>

#include <cell/internal/due_worker.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <gateway.cell.h>

#define HOLD_KEY        "hold"
#define ASK_MS          5000
#define INVITE_PAUSE_NS UINT64_C(10000000000)

/* A column's number is its place: append only. */
const struct cell_column due_value_columns[] = {
	CELL_OWN_COLUMN(due_value_row, id, TEXT),
	CELL_OWN_TIME(due_value_row, expires),
	CELL_OWN_BYTES(due_value_row, value),
};
const struct cell_table_key due_value_keys[] = {
	CELL_OWN_KEY("id", true, 0),
	CELL_OWN_EXPIRES(1),
};

/* ---- the other nodes ---- */

struct peer {
	const char *node;
	const char *cell; /* as CELL@NODE */
};

struct peers {
	size_t n;
	const struct peer *items;
};

static int peer_add(const struct due_queue *queue, struct cell_call *call, const char *node,
		    struct peers *peers)
{
	const struct peer peer = {
		.node = node,
		.cell = cell_arena_printf(cell_arena(call), "%s@%s", queue->cell, node),
	};

	if (!peer.cell)
		return no_memory(cell_error_slot(call), "a name");
	return cell_append(call, peers->n, peers->items, peer);
}

static int servers_list(const struct due_queue *queue, struct cell_call *call,
			struct peers *peers)
{
	struct core_node_status own;
	struct core_servers servers;
	int err = core_status(call, &own) ?: core_get_servers(call, &servers);

	for (size_t i = 0; !err && i < servers.n_nodes; i++)
		if (strcmp(servers.nodes[i], own.node) != 0)
			err = peer_add(queue, call, servers.nodes[i], peers);
	return err;
}

/* Those that share the tables: the servers, and the plain members under `replicas`. */
static int replicas_list(const struct due_queue *queue, struct cell_call *call,
			 struct peers *peers)
{
	struct gateway_member_list list = { 0 };
	struct core_replicas replicas;
	struct core_node_status own;
	int err = core_status(call, &own) ?: core_get_replicas(call, &replicas);

	if (!err && *own.gateway && replicas.n_nodes)
		err = gateway_list_members(call, &list);
	for (size_t i = 0; !err && i < list.n_members; i++) {
		const char *node = list.members[i].node;

		if (list.members[i].removed || strcmp(node, own.node) == 0)
			continue;
		if (strings_have(replicas.nodes, replicas.n_nodes, node) ||
		    strings_have(replicas.nodes, replicas.n_nodes, "*"))
			err = peer_add(queue, call, node, peers);
	}
	return err;
}

static struct cell_call *peer_call(struct cell_call *call, const struct peer *peer)
{
	return cell_within_ms(cell_to(call, peer->cell, 0), ASK_MS);
}

int due_queue_invite(const struct due_queue *queue, struct cell_call *call)
{
	struct peers peers = { 0 };
	bool has_peer = false;
	int err = servers_list(queue, call, &peers);

	if (err)
		return err;
	for (size_t i = 0; i < peers.n; i++) {
		struct cell_call *peer = peer_call(call, &peers.items[i]);

		err = queue->ask_join ? queue->ask_join(peer) : due_control_join(peer);
		if (!err)
			has_peer = true;
	}
	return has_peer ? 0 : err;
}

/* A later look repeats it. */
static void invite_task(struct cell_call *call, void *queue)
{
	cell_idle_begin(call);
	(void)due_queue_invite(queue, call);
	cell_idle_end(call);
}

int due_queue_invite_soon(struct due_queue *queue, struct cell_call *call)
{
	struct core_servers servers;
	const int err = core_get_servers(call, &servers);

	if (err || servers.n_nodes < 2)
		return err;
	if (servers.n_nodes == queue->n_invited &&
	    cell_now_ns() - queue->invited_at_ns < INVITE_PAUSE_NS)
		return 0;
	queue->n_invited = servers.n_nodes;
	queue->invited_at_ns = cell_now_ns();
	return cell_spawn_task(queue->root, invite_task, queue);
}

static int peer_ask_hold(const struct due_queue *queue, struct cell_call *peer)
{
	if (queue->ask_hold)
		return queue->ask_hold(peer);
	return due_control_get_hold(peer, &(struct due_hold){ 0 }, &(struct due_hold){ 0 });
}

/* A node that does not answer passes: an outage is when the owner needs a hold most. */
int due_queue_check_release(const struct due_queue *queue, struct cell_call *call,
			    const char *harm, struct due_hold_report *report)
{
	struct peers peers = { 0 };
	int err = replicas_list(queue, call, &peers);

	for (size_t i = 0; !err && i < peers.n; i++) {
		const char *node = peers.items[i].node;
		const int status = peer_ask_hold(queue, peer_call(call, &peers.items[i]));

		/* An older manifest may admit no caller from another node. */
		if (status == CELL_PERMISSION_DENIED)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s may %s; upgrade Cell there first, or add */%s to its override of `remote`",
				node, harm, queue->cell);
		if (status == CELL_UNIMPLEMENTED)
			return cell_refuse(call, CELL_FAILED_PRECONDITION,
					   "%s would %s; upgrade Cell there first", node,
					   harm);
		/* A node without the cell does none of its work. */
		if (status && status != CELL_NOT_FOUND)
			err = cell_append(call, report->n_unasked, report->unasked, node);
	}
	return err;
}

/* ---- the hold ---- */

static int row_find(const struct due_queue *queue, struct cell_call *call, const char *part,
		    const struct cell_table **ret_table, const char **ret_id)
{
	*ret_id = HOLD_KEY;
	if (*part)
		*ret_id = cell_arena_printf(cell_arena(call), HOLD_KEY "/%s", part);
	if (!*ret_id)
		return no_memory(cell_error_slot(call), "a name");
	return cell_own_table(call, queue->table, ret_table);
}

int due_queue_is_held(const struct due_queue *queue, struct cell_call *call, const char *part,
		      bool *ret_is_held)
{
	const struct cell_table *table = NULL;
	struct due_value_row row = { 0 };
	struct due_hold hold = { 0 };
	bool is_copy = false;
	int err = row_find(queue, call, part, &table, &row.id);

	if (!err)
		err = due_copy_is_held(queue, call, &is_copy);
	if (err)
		return err;
	err = cell_table_get(call, table, 0, &row, &row);
	if (!err)
		err = due_hold_type.decode(&hold, row.value, row.n_value, 0, cell_arena(call),
					   cell_error_slot(call));
	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_is_held = hold.is_held || is_copy;
	return 0;
}

int due_queue_set_hold(const struct due_queue *queue, struct cell_call *call,
		       const struct due_hold *hold, struct due_hold_report *ret_report)
{
	const struct cell_bytes value =
		message_encode(cell_arena(call), &due_hold_type, hold);
	struct due_value_row row = { .expires = CELL_TIME_MAX,
				     .n_value = value.len,
				     .value = value.at };
	const struct cell_table *table = NULL;
	struct due_hold_report report = { 0 };
	int err;

	if (!value.at)
		return no_memory(cell_error_slot(call), "a hold");
	err = row_find(queue, call, hold->part ?: "", &table, &row.id);
	if (!err && hold->is_held)
		err = due_queue_check_release(queue, call, "go on sending", &report);
	if (!err && !hold->is_held)
		err = due_copy_check(queue, call);
	if (!err)
		err = cell_table_put(call, table, &row);
	if (!err)
		*ret_report = report;
	return err;
}

static const struct cell_table *table_open(struct cell_call *call, void *userdata)
{
	const struct due_queue *queue = userdata;
	const struct cell_table *table;

	return cell_own_table(call, queue->table, &table) == 0 ? table : NULL;
}

static void watch_task(struct cell_call *call, void *userdata)
{
	struct due_queue *queue = userdata;

	due_watch(call, table_open, queue, queue->wake);
}

int due_queue_watch(struct due_queue *queue)
{
	return cell_spawn_task(queue->root, watch_task, queue);
}

/* ---- the service ---- */

int due_queue_check_peer(const struct due_queue *queue, struct cell_call *call)
{
	if (facts_caller_is(call, queue->cell) &&
	    !foreign_has_prefix(cell_call_peer(call)->node))
		return 0;
	return owner_check(call);
}

static int part_check(const struct due_queue *queue, struct cell_call *call, const char *part)
{
	if (!*part || queue->has_parts)
		return 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s holds only its whole queue",
			   queue->cell);
}

static int get_hold(struct cell_call *call, void *queue, const struct due_hold *in,
		    struct due_hold *out)
{
	const int err =
		due_queue_check_peer(queue, call) ?: part_check(queue, call, in->part);

	out->part = in->part;
	return err ?: due_queue_is_held(queue, call, in->part, &out->is_held);
}

static int set_hold(struct cell_call *call, void *self, const struct due_hold *in,
		    struct due_hold_report *out)
{
	const struct due_queue *queue = self;
	int err = owner_check(call) ?: part_check(queue, call, in->part);

	if (err)
		return err;
	err = queue->open(call, queue->userdata) ?: due_queue_set_hold(queue, call, in, out);
	if (!err && queue->on_hold)
		queue->on_hold(call, queue->userdata);
	return err;
}

static int join(struct cell_call *call, void *self)
{
	const struct due_queue *queue = self;

	return due_queue_check_peer(queue, call) ?: queue->open(call, queue->userdata);
}

int due_queue_serve(struct due_queue *queue)
{
	static const struct due_control_handlers handlers = {
		.get_hold = get_hold,
		.set_hold = set_hold,
		.join = join,
	};

	return cell_serve(queue->root, &due_control_service, &handlers, queue);
}
