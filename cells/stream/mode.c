#include "core.cell.h"
#include "follow.h"
#include "gateway.cell.h"
#include "kv.cell.h"
#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define ASK_MS   3000
#define ALONE_MS 3000 /* between two looks for a cluster */

#define SAY(call, ...) cell_arena_printf(cell_arena(call), __VA_ARGS__)

bool topic_is_in_raft(const struct stream *self, const struct topic *topic)
{
	return self->log == &self->local.log && !self->is_alone &&
	       topic->declared.settings->is_replicated;
}

bool topic_had_own_messages(struct stream *self, struct cell_call *call,
			    const struct topic *topic)
{
	struct log_bounds bounds;

	return store_bounds(&self->local.store, call, topic->name, &bounds) < 0 || bounds.end;
}

/* ---- a lone node ---- */

/* The other members of the mesh, also those that are down. */
static int members_list(struct stream *self, struct cell_call *call, const char ***ret_nodes,
			size_t *ret_n)
{
	struct gateway_member_list list = { 0 };
	const char **nodes = NULL;
	size_t n = 0;
	int r = 0;

	if (self->has_mesh_cells)
		r = gateway_list_members(call, &list);
	for (size_t i = 0; r == 0 && i < list.n_members; i++)
		if (!list.members[i].removed && strcmp(list.members[i].node, self->node) != 0)
			r = cell_append(call, n, nodes, list.members[i].node);
	*ret_nodes = nodes;
	*ret_n = n;
	return r;
}

bool mode_has_mesh(struct stream *self, struct cell_call *call)
{
	const char **nodes;
	size_t n;

	return members_list(self, cell_within_ms(call, ASK_MS), &nodes, &n) < 0 || n;
}

void mode_end_alone(struct stream *self, struct cell_call *call)
{
	struct topic *topic;

	if (!self->is_alone)
		return;
	self->is_alone = false;
	follows_review(self);
	topics_walk(topic, self)
		if (topic->declared.settings->is_replicated) {
			raft_sync(self->raft);
			move_start(self, call, topic);
		}
	cell_event_set(&self->expiry);
}

static bool has_cluster(struct cell_call *call)
{
	static const struct kv_range_request any = { .n_key = 1,
						     .key = (const uint8_t *)"a" };
	int r = logs_list(call, &(struct logs_list_request){ 0 },
			  &(struct logs_log_list){ 0 });

	/* A read waits for a cluster that is being founded. */
	if (r == CELL_FAILED_PRECONDITION)
		r = kv_key_value_range(call, &any, &(struct kv_range_reply){ 0 });
	return r == 0 || r == CELL_ABORTED;
}

/* Without an answer it stays alone. That loses nothing: the messages move later. */
static void alone_ask(struct stream *self, struct cell_call *call)
{
	const char **nodes;
	size_t n;

	if (!self->is_alone || self->log != &self->local.log)
		return;
	call = cell_within_ms(call, ASK_MS);
	if (members_list(self, call, &nodes, &n) < 0)
		return;
	if (n || has_cluster(call))
		mode_end_alone(self, call);
}

static void alone_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream *self = userdata;

	cell_idle_begin(call);
	while (self->is_alone && cell_sleep_ms(call, ALONE_MS) == 0) {
		alone_ask(self, call);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	self->awaits_cluster = false;
}

static void alone_watch(struct stream *self, struct cell_call *call)
{
	alone_ask(self, call);
	if (self->is_alone && self->log == &self->local.log && !self->awaits_cluster)
		self->awaits_cluster = cell_spawn_task(self->root, alone_task, self) == 0;
}

void mode_start(struct stream *self, struct cell_call *call)
{
	bool has_replicated = false;
	struct topic *topic;

	topics_walk(topic, self)
		has_replicated |= topic->declared.settings->is_replicated;
	self->is_alone = true;
	if (path_exists(self->raft->folder))
		mode_end_alone(self, call);
	else if (has_replicated)
		alone_watch(self, call);
}

/* ---- declarations ---- */

void mode_prepare(struct stream *self, struct cell_call *call, const struct stream_topic *in,
		  const struct declaring *how)
{
	if (how->replicates || (in->settings && in->settings->is_replicated))
		alone_watch(self, call);
}

static int settings_replicate(struct cell_call *call, const struct stream_settings **settings)
{
	struct stream_settings *copy = arena_copy(cell_arena(call), *settings, sizeof *copy);

	if (!copy)
		return no_memory(cell_error_slot(call), "the settings of a topic");
	copy->is_replicated = true;
	copy->is_local = false;
	*settings = copy;
	return 0;
}

int mode_keep(struct stream *self, struct cell_call *call, const struct topic *old,
	      const struct stream_settings *wanted, struct declaring *how,
	      const struct stream_settings **ret_settings)
{
	*ret_settings = wanted;
	if (!old || !old->declared.settings->is_replicated)
		return 0;
	if (wanted->is_local && self->is_alone)
		return 0;
	/* A release is declared again every few seconds. Its build has warned. */
	if (wanted->is_local && !how->release)
		how->warning =
			SAY(call, "topic %s stays replicated; a local one needs another name",
			    old->present_name);
	return settings_replicate(call, ret_settings);
}

int mode_check(struct stream *self, struct cell_call *call, const struct topic *old,
	       const struct stream_settings *next)
{
	if (!next->is_replicated || old->declared.settings->is_replicated)
		return 0;
	if (self->is_alone || !topic_had_own_messages(self, call, old))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "topic %s has had messages without replicate = \"raft\"; to move "
			   "them, run: cell stream replicate %s",
			   old->present_name, old->present_name);
}

int mode_set_raft(struct cell_call *call, struct declaring *how, struct stream_topic *next)
{
	if (next->settings->is_replicated)
		return 0;
	how->change = SAY(call, "replicated topic %s", next->name);
	return settings_replicate(call, &next->settings);
}

/* ---- following other nodes ---- */

/* A move shows this node's messages to the others. `replicas` says who may see its data. */
static bool trusts_all(struct cell_call *call, const char *const *nodes, size_t n)
{
	struct core_replicas replicas;

	if (core_get_replicas(call, &replicas) < 0)
		return false;
	if (strings_have(replicas.nodes, replicas.n_nodes, "*"))
		return true;
	for (size_t i = 0; i < n; i++)
		if (!strings_have(replicas.nodes, replicas.n_nodes, nodes[i]))
			return false;
	return true;
}

/*
 * It cannot tell who began. So it moves messages by itself only if it trusts the whole
 * mesh.
 */
bool mode_may_follow(struct stream *self, struct cell_call *call, const struct topic *topic)
{
	const char **nodes;
	size_t n;

	if (topic->declared.settings->is_replicated)
		return true;
	if (topic->declared.settings->is_local)
		return false;
	if (!topic_had_own_messages(self, call, topic))
		return true;
	return members_list(self, call, &nodes, &n) == 0 && trusts_all(call, nodes, n);
}

static int replicate_here(struct stream *self, struct cell_call *call, const char *name)
{
	struct declaring how = { .by = "", .is_trusted = true, .replicates = true };
	int r = topic_declare(self, call, &(struct stream_topic){ .name = name }, &how);

	return declared_log(&how, r);
}

int mode_follow(struct stream *self, struct cell_call *call, const char *name)
{
	struct declaring how = {
		.by = "", .is_trusted = true, .is_learned = true, .replicates = true
	};
	int r = topic_declare(self, call, &(struct stream_topic){ .name = name }, &how);

	if (r < 0 || !how.change)
		return r;
	/* Our settings must not replace those that the mesh has. */
	topic_named(self, name)->is_news = false;
	raft_sync(self->raft);
	return 0;
}

static int move_report(struct stream *self, struct cell_call *call, const char *name,
		       struct stream_move *out)
{
	struct topic *topic = topic_named(self, name);
	const int r = move_await(self, call, topic);

	*out = (struct stream_move){ .node = self->node,
				     .messages = topic->move.n_messages,
				     .dead = topic->move.n_dead };
	/* The next command must not report them again. */
	if (r == 0 && !topic->move.is_running)
		topic->move.n_messages = topic->move.n_dead = 0;
	return r;
}

int mode_replicate_for_peer(struct stream *self, struct cell_call *call, const char *name,
			    struct stream_move *out)
{
	const char *caller = cell_call_peer(call)->node;
	struct topic *topic;
	int r = rpc_topic(self, call, name, &topic);

	if (r < 0)
		return r;
	if (!mode_may_follow(self, call, topic) && !trusts_all(call, &caller, 1))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "it does not list %s under `replicas`; run there: cell "
				   "stream replicate %s",
				   caller, name);
	return mode_follow(self, call, name) ?: move_report(self, call, name, out);
}

/* ---- beginning ---- */

int mode_survey(struct stream *self, struct cell_call *call, struct stream_overview *mesh)
{
	int r = survey_take(self, call, mesh);

	if (r < 0)
		return r;
	mesh->obstacle = "";
	if (self->log != &self->local.log) {
		mesh->obstacle = "the server of stream.conf keeps all topics for the mesh";
		return 0;
	}
	alone_ask(self, call);
	if (self->is_alone)
		return 0;
	r = logs_find(call, &self->raft->follower.name, &(struct logs_location){ 0 });
	if (r == CELL_UNIMPLEMENTED)
		mesh->obstacle = "consensus on etcd cannot keep topics; see cell-broker(7)";
	else if (r == CELL_FAILED_PRECONDITION)
		mesh->obstacle = "the mesh has no cluster; run: cell deploy consensus";
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if (mesh->nodes[i].topics && !mesh->nodes[i].topics->can_move)
			mesh->obstacle =
				SAY(call, "%s runs an earlier release; upgrade it first",
				    mesh->nodes[i].node);
	if (!mesh->obstacle)
		return no_memory(cell_error_slot(call), "a text");
	return 0;
}

/* Each other node that has the topic, or may have it. */
static int fellows_ask(struct cell_call *call, const struct stream_overview *mesh,
		       const char *name, struct stream_move_list *out)
{
	int r = 0;

	for (size_t i = 1; r == 0 && i < mesh->n_nodes; i++) {
		const struct stream_node_view *view = &mesh->nodes[i];
		struct stream_move move = { .node = view->node };

		if (!view->topics)
			move.trouble = "it does not answer";
		else if (!view_topic(view, name))
			continue;
		else if (topics_fellow_replicate(raft_fellow(call, view->node),
						 &(struct stream_name){ .topic = name },
						 &move) < 0)
			move = (struct stream_move){ .node = view->node,
						     .trouble = SAY(call, "%s",
								    cell_error(call)->text) };
		r = cell_append(call, out->n_moves, out->moves, move);
	}
	return r;
}

int mode_prefer_raft(struct stream *self, struct cell_call *call, const char *name)
{
	const struct topic *topic = topic_named(self, name);
	const struct stream_settings *settings = topic->declared.settings;
	struct stream_overview mesh;
	int r;

	if (settings->is_replicated || settings->is_local ||
	    topic_had_own_messages(self, call, topic))
		return 0;
	r = mode_survey(self, call, &mesh);
	if (r < 0 || *mesh.obstacle || !overview_is_new(&mesh, name))
		return r;
	r = replicate_here(self, call, name);
	if (r < 0)
		return r;
	/*
	 * Only members read of it in the log. A node that misses this finds it by its
	 * survey.
	 */
	return fellows_ask(cell_within_ms(call, ASK_MS), &mesh, name,
			   &(struct stream_move_list){ 0 });
}

int mode_replicate(struct stream *self, struct cell_call *call, const char *name,
		   struct stream_move_list *out)
{
	struct stream_overview mesh;
	struct stream_move own;
	int r = mode_survey(self, call, &mesh);

	if (r < 0)
		return r;
	if (!overview_has(&mesh, name))
		return rpc_topic(self, call, name, &(struct topic *){ 0 });
	if (*mesh.obstacle)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", mesh.obstacle);
	r = replicate_here(self, call, name);
	if (r == 0)
		r = move_report(self, call, name, &own);
	if (r == 0)
		r = cell_append(call, out->n_moves, out->moves, own);
	if (r < 0)
		return r;
	return fellows_ask(call, &mesh, name, out);
}
