#include "gateway.cell.h"
#include "nucleus.cell.h"
#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/deliver.h>
#include <cell/internal/memory.h>

#define ASK_MS   2000
#define PAUSE_MS 3000
/* A node that has just started does not see the others yet, so it repeats its survey. */
#define FIRST_ROUNDS 10

/* ---- asking ---- */

/* This node, and then the others. */
static int nodes_find(struct stream *self, struct cell_call *call,
		      struct stream_overview *mesh)
{
	struct nucleus_discover_cursor cursor;
	const struct nucleus_entry *entry;
	int r = cell_append(call, mesh->n_nodes, mesh->nodes,
			    (struct stream_node_view){ .node = self->node });

	if (r < 0 || !self->has_mesh_cells)
		return r;
	cursor = nucleus_discover(cell_within_ms(call, ASK_MS),
				  &(struct nucleus_query){ .cell = STREAM_CELL });
	while (r == 0 && (entry = nucleus_discover_next(&cursor))) {
		const char *node = cell_arena_strdup(cell_arena(call), entry->node);

		if (!node)
			r = no_memory(cell_error_slot(call), "a node's name");
		else if (strcmp(node, self->node) != 0)
			r = cell_append(call, mesh->n_nodes, mesh->nodes,
					(struct stream_node_view){ .node = node });
	}
	return nucleus_discover_end(&cursor) ?: r;
}

/* Earlier releases answer these two methods, too. */
static int view_fill(struct stream *self, struct cell_call *call,
		     struct stream_node_view *view)
{
	static const struct stream_name all = { .topic = "", .group = "" };
	struct stream_topic_list *topics =
		cell_arena_calloc(cell_arena(call), 1, sizeof *topics);
	struct stream_group_list *groups =
		cell_arena_calloc(cell_arena(call), 1, sizeof *groups);
	int r;

	if (!topics || !groups)
		return no_memory(cell_error_slot(call), "the topics of %s", view->node);
	call = cell_within_ms(call, ASK_MS);
	if (view->node == self->node) {
		r = report_topics(call, self, &all, topics);
		if (r == 0)
			r = report_lag(call, self, &all, groups);
		if (r < 0)
			return r;
	} else {
		call = raft_fellow(call, view->node);
		if (stream_topics(call, &all, topics) < 0 ||
		    stream_lag(call, &all, groups) < 0)
			return 0;
	}
	view->topics = topics;
	view->groups = groups;
	return 0;
}

static int views_fill(struct stream *self, struct cell_call *call,
		      struct stream_overview *mesh)
{
	struct stream_node_view *views = (struct stream_node_view *)(uintptr_t)mesh->nodes;
	int r = 0;

	for (size_t i = 0; r == 0 && i < mesh->n_nodes; i++)
		r = view_fill(self, call, &views[i]);
	return r;
}

int survey_take(struct stream *self, struct cell_call *call, struct stream_overview *ret_mesh)
{
	*ret_mesh = (struct stream_overview){ 0 };
	return nodes_find(self, call, ret_mesh) ?: views_fill(self, call, ret_mesh);
}

/* ---- rounds ---- */

bool topic_may_be_stranded(const struct stream *self, const struct topic *topic)
{
	const struct stream_settings *settings = topic->declared.settings;

	return self->has_mesh_cells && self->log == &self->local.log &&
	       !settings->is_replicated && !settings->is_local;
}

static bool is_in_raft_elsewhere(const struct stream_overview *mesh, const char *name)
{
	for (size_t i = 1; i < mesh->n_nodes; i++) {
		const struct stream_topic_info *topic = view_topic(&mesh->nodes[i], name);

		if (topic && strcmp(topic->log, "raft") == 0)
			return true;
	}
	return false;
}

static void topic_judge(struct stream *self, struct cell_call *call,
			const struct stream_overview *mesh, struct topic *topic)
{
	struct stranding it;

	if (is_in_raft_elsewhere(mesh, topic->name)) {
		if (!mode_may_follow(self, call, topic) ||
		    mode_follow(self, call, topic->name) < 0)
			(void)cell_fail(&topic->stranded, CELL_FAILED_PRECONDITION,
					"the mesh replicates it, but %s keeps its own; run "
					"there: cell stream replicate %s",
					self->node, topic->present_name);
	} else if (stranding_find(mesh, topic->name, &it)) {
		(void)cell_fail(&topic->stranded, CELL_FAILED_PRECONDITION,
				"group %s on %s does not get the %" PRIu64
				" messages on %s; run: cell stream replicate %s",
				it.group, it.group_node, it.messages, it.holder,
				topic->present_name);
	} else {
		topic->stranded.code = 0;
	}
}

static bool has_work(struct stream *self)
{
	struct topic *topic;

	topics_walk(topic, self)
		if (topic_may_be_stranded(self, topic))
			return true;
	return false;
}

static void round_run(struct stream *self, struct cell_call *call)
{
	struct stream_overview mesh = { 0 };
	struct topic *topic;

	if (nodes_find(self, call, &mesh) < 0)
		return;
	if (mesh.n_nodes > 1 && views_fill(self, call, &mesh) < 0)
		return;
	topics_walk(topic, self)
		if (topic_may_be_stranded(self, topic) && !topic_gives_way(self, topic))
			topic_judge(self, call, &mesh, topic);
}

static int pause_wait(struct survey *survey, struct cell_call *call)
{
	struct cell_call *limited = cell_within_ms(call, PAUSE_MS);

	while (survey->wanted != SURVEY_NOW && condition_wait(&survey->changed, limited) == 0)
		continue;
	return cell_call_is_cancelled(call) ? CELL_CANCELLED : 0;
}

static void survey_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream *self = userdata;
	struct survey *survey = &self->survey;

	cell_idle_begin(call);
	do {
		cell_rewind(call, mark);
		survey->wanted = SURVEY_NEVER;
		survey->n_begun++;
		round_run(self, call);
		survey->n_ended++;
		condition_wake(&survey->changed);
		if (survey->n_ended < FIRST_ROUNDS && mode_has_mesh(self, call))
			survey_ask(self, SURVEY_SOON);
	} while (pause_wait(survey, call) == 0 && survey->wanted != SURVEY_NEVER);
	cell_idle_end(call);
	survey->is_running = false;
	condition_wake(&survey->changed);
}

void survey_ask(struct stream *self, enum survey_urgency urgency)
{
	struct survey *survey = &self->survey;

	if (urgency <= survey->wanted || !has_work(self))
		return;
	survey->wanted = urgency;
	condition_wake(&survey->changed);
	if (!survey->is_running)
		survey->is_running = cell_spawn_task(self->root, survey_task, self) == 0;
	if (!survey->is_running)
		survey->wanted = SURVEY_NEVER;
}

int survey_before_publish(struct stream *self, struct cell_call *call, struct topic *topic)
{
	struct survey *survey = &self->survey;
	int r = 0;

	if (!topic_may_be_stranded(self, topic))
		return 0;
	if (!topic->awaited_round && !topic->is_written &&
	    !topic_had_own_messages(self, call, topic)) {
		topic->awaited_round = survey->n_begun + 1;
		survey_ask(self, SURVEY_NOW);
	}
	while (r == 0 && survey->is_running && survey->n_ended < topic->awaited_round)
		r = condition_wait(&survey->changed, call);
	survey_ask(self, SURVEY_SOON);
	return r;
}

/* ---- a node that has not heard of a rename ---- */

static bool may_be_alias(const struct stream *self, const char *name)
{
	const struct topic *topic;

	if (self->log == &self->local.log || !self->has_mesh_cells)
		return false;
	topic = topic_named(self, name);
	return !topic || (!topic->is_name_checked && !topic->declared.n_holders &&
			  !topic->declared.n_aliases);
}

/* The name under which NODE stores the topic NAME. NAME itself if it does not tell. */
static const char *stored_name_on(struct cell_call *call, const char *node, const char *name)
{
	const struct stream_name asked = { .topic = name, .group = "" };
	struct stream_topic_list list;

	if (stream_topics(raft_fellow(cell_within_ms(call, ASK_MS), node), &asked, &list) < 0 ||
	    !list.n_topics || !list.topics[0].n_names)
		return name;
	return list.topics[0].names[0];
}

/* A refusal is an answer, too. */
static bool node_answers(struct stream *self, struct cell_call *call, const char *node,
			 const char *name)
{
	const struct stream_name asked = { .topic = name, .group = "" };
	int r;

	if (strcmp(node, self->node) == 0)
		return true;
	r = stream_topics(raft_fellow(cell_within_ms(call, ASK_MS), node), &asked,
			  &(struct stream_topic_list){ 0 });
	return r != CELL_UNAVAILABLE && r != CELL_DEADLINE_EXCEEDED;
}

/* A deploy needs most servers. In a mesh without servers, each member counts as one. */
static int servers_check(struct stream *self, struct cell_call *call, const char *name)
{
	struct gateway_member_list mesh;
	size_t n_servers = 0, n_answers = 0;
	bool has_servers = false;
	int r = gateway_list_members(cell_within_ms(call, ASK_MS), &mesh);

	if (r < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "listing the mesh");
	for (size_t i = 0; i < mesh.n_members; i++)
		has_servers |= mesh.members[i].server;
	for (size_t i = 0; i < mesh.n_members; i++) {
		const struct gateway_member *member = &mesh.members[i];

		if (member->removed || (has_servers && !member->server))
			continue;
		n_servers++;
		n_answers += node_answers(self, call, member->node, name);
	}
	if (!n_servers || n_answers > n_servers / 2)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "%s is cut off, so it cannot tell whether %s is a new topic or a "
			   "renamed one; see: cell health --mesh",
			   self->node, name);
}

/* A topic that this node knows, and that has messages, goes on without the mesh. */
static bool is_in_use(struct stream *self, struct cell_call *call, const char *name)
{
	struct topic *topic = topic_named(self, name);
	uint64_t n = 0;

	return topic && topic_count(self, call, topic, &n, &(uint64_t){ 0 }) == 0 && n;
}

static int name_check(struct stream *self, struct cell_call *call, const char *name)
{
	struct stream_overview mesh = { 0 };

	/* The nodes that it has found may be enough. */
	(void)nodes_find(self, call, &mesh);
	for (size_t i = 1; i < mesh.n_nodes; i++) {
		const char *stored = stored_name_on(call, mesh.nodes[i].node, name);

		if (strcmp(stored, name) != 0 && may_be_alias(self, name))
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "%s is another name of topic %s, but %s does not "
					   "have that release yet; see: cell health",
					   name, stored, self->node);
	}
	if (is_in_use(self, call, name))
		return 0;
	return servers_check(self, call, name);
}

int survey_check_name(struct stream *self, struct cell_call *call, const char *name)
{
	int r;

	if (!may_be_alias(self, name))
		return 0;
	r = task_lock_take(&self->survey.naming, call);
	if (r < 0)
		return r;
	if (may_be_alias(self, name))
		r = name_check(self, call, name);
	task_lock_release(&self->survey.naming);
	return r;
}
