/* Before a deploy: would the messages of a topic stay on one node, away from their groups? */
#include "cmd_check.h"

#include "cmd_changes.h"
#include "events.cell.h"
#include "nucleus.cell.h"
#include "stream_marks.cell.h"

#include <cell/internal/deliver.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/stream_overview.h>
#include <cell/internal/text.h>

struct use {
	const char *topic;
	bool publishes, subscribes;
	bool preloads;   /* each instance follows the topic on its own node */
	bool broadcasts; /* each instance gets the messages from its own node */
	bool has_mode; /* the program names it, or the topic follows an aggregate's events */
};

struct uses {
	struct use *at;
	size_t n;
};

/* ---- what a version uses ---- */

static struct use *use_find(const struct uses *uses, const char *topic)
{
	for (size_t i = 0; i < uses->n; i++)
		if (strcmp(uses->at[i].topic, topic) == 0)
			return &uses->at[i];
	return NULL;
}

static int use_add(struct cell_call *call, struct uses *uses, struct use use)
{
	struct use *known = use.topic ? use_find(uses, use.topic) : NULL;

	if (!use.topic)
		return no_memory(cell_error_slot(call), "a topic's name");
	if (!known)
		return cell_append(call, uses->n, uses->at, use);
	known->publishes |= use.publishes;
	known->subscribes |= use.subscribes;
	known->preloads |= use.preloads;
	known->broadcasts |= use.broadcasts;
	known->has_mode |= use.has_mode;
	return 0;
}

static int preload_read(struct cell_call *call, const struct ops_declaration *item,
			struct uses *uses)
{
	struct stream_following following;
	int err = declaration_decode(cell_arena(call), item, &stream_following_type,
				     &following, cell_error_slot(call));

	if (err)
		return err;
	return use_add(call, uses,
		       (struct use){ .topic = following.topic,
				     .subscribes = true,
				     .preloads = true });
}

static int item_read(struct cell_call *call, const struct ops_declaration *item,
		     struct uses *uses)
{
	struct cell_arena *arena = cell_arena(call);
	struct events_declared aggregate;
	struct stream_topic topic;
	struct use use = { .publishes = true };
	int err;

	if (declares_aggregate(item)) {
		err = declaration_decode(arena, item, &events_declared_type, &aggregate,
					 cell_error_slot(call));
		if (err)
			return err;
		use.topic = cell_arena_printf(arena, "%s.%s", aggregate.store,
					      aggregate.aggregate);
		use.has_mode = true;
		return use_add(call, uses, use);
	}
	if (strcmp(item->cell, "cache") == 0 && starts_with(item->name, "preload "))
		return preload_read(call, item, uses);
	if (!declares_topic(item))
		return 0;
	err = declaration_decode(arena, item, &stream_topic_type, &topic,
				 cell_error_slot(call));
	if (err)
		return err;
	use.topic = topic.name;
	use.has_mode =
		topic.settings && (topic.settings->is_replicated || topic.settings->is_local);
	return use_add(call, uses, use);
}

static int service_read(struct cell_call *call, const struct schema_service *service,
			struct uses *uses)
{
	for (size_t i = 0; service->is_served && i < service->n_methods; i++) {
		struct stream_subscription mark;
		int r = schema_mark(&service->methods[i].options, MARK_STREAM_FIRST,
				    &stream_subscription_type, &mark, cell_arena(call),
				    cell_error_slot(call));

		if (r > 0)
			r = use_add(call, uses,
				    (struct use){ .topic = mark.topic,
						  .subscribes = true,
						  .broadcasts = mark.broadcast });
		if (r < 0)
			return r;
	}
	return 0;
}

static int schema_read(struct cell_call *call, const struct ops_schema_report *report,
		       struct uses *uses)
{
	struct schema *schema;
	int err = schema_parse(&schema, report->file_descriptor_set,
			       report->n_file_descriptor_set, report->services,
			       report->n_services, cell_error_slot(call));

	if (err)
		return err;
	for (size_t i = 0; i < schema->n_files; i++)
		for (size_t k = 0; !err && k < schema->files[i].n_services; k++)
			err = service_read(call, &schema->files[i].services[k], uses);
	schema_release(schema);
	return err;
}

static int uses_read(struct cell_call *call, const struct ops_declarations *all,
		     struct uses *uses)
{
	int err = 0;

	for (size_t i = 0; !err && i < all->n_items; i++)
		err = item_read(call, &all->items[i], uses);
	if (!err && all->schema)
		err = schema_read(call, all->schema, uses);
	return err;
}

/* What a version says of its topics. */
struct listing {
	bool may_call_stream;
	bool is_whole; /* false for other languages, and for programs of earlier releases */
	struct uses uses;
};

/* The mesh knows a topic that this deploy renames only by its running name. */
static void uses_name_as_running(struct changes *changes, struct uses *uses)
{
	for (struct use *use = uses->at; use < uses->at + uses->n; use++) {
		const struct entry *entry =
			entry_named(&changes->planner, "topic", use->topic);

		if (entry && entry->former_name)
			use->topic = item_path(entry->former_name);
	}
}

static int listing_read(struct command *command, struct changes *changes,
			const struct version *version, struct listing *listing)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *text = version->bundle.manifest_text;
	const struct ops_declarations *all;
	struct program program;
	int err = cell_manifest_parse(&manifest, text, strlen(text), version->bundle.manifest,
				      &command->error);

	if (err)
		return err;
	for (size_t i = 0; i < manifest->n_uses; i++)
		listing->may_call_stream |= strcmp(manifest->uses[i].cell, STREAM_CELL) == 0;
	if (!listing->may_call_stream ||
	    declarations_read(command, version, &all, &(struct cell_error){ 0 }))
		return 0;
	err = program_read(command, &version->bundle, &program);
	if (!err)
		err = uses_read(command_call(command), all, &listing->uses);
	if (!err && !cell_manifest_is_hosted(manifest))
		listing->is_whole = program.declared[0] || !listing->uses.n;
	uses_name_as_running(changes, &listing->uses);
	return err;
}

/*
 * For a program that does not list its topics, add those to which CELL has given settings on
 * some node (a build does that, too). WITH_GROUPS adds those to which it subscribes.
 */
static int uses_guess(struct cell_call *call, const struct stream_overview *mesh,
		      const char *cell, bool with_groups, struct uses *uses)
{
	int err = 0;

	for (size_t i = 0; i < mesh->n_nodes; i++) {
		const struct stream_topic_list *topics = mesh->nodes[i].topics;
		const struct stream_group_list *groups =
			with_groups ? mesh->nodes[i].groups : NULL;

		for (size_t k = 0; !err && topics && k < topics->n_topics; k++) {
			const struct use use = { .topic = topics->topics[k].name,
						 .publishes = true };

			if (strcmp(topics->topics[k].program, cell) == 0)
				err = use_add(call, uses, use);
		}
		for (size_t k = 0; !err && groups && k < groups->n_groups; k++) {
			const struct use use = { .topic = groups->groups[k].topic,
						 .subscribes = true };

			if (strcmp(groups->groups[k].cell, cell) == 0)
				err = use_add(call, uses, use);
		}
	}
	return err;
}

/* ---- where a deployment runs ---- */

struct check {
	struct command *command;
	const char *cell;
	const struct deploy_deployment *wanted; /* NULL: it is new */
	const char *pinned;                     /* its only node; "" = any */
	bool is_spread;                         /* it may have instances on several */
	bool is_moved;                          /* this deploy changes one of those two */
	bool serves_mesh; /* then each node delivers its own messages to the cell */
	bool prefers_raft;
	size_t n_alive;
	struct stream_overview mesh;
};

static struct check check_new(struct command *command, const struct deploy_deployment *wanted,
			      const struct deploy_policy *policy,
			      const struct deploy_order *order)
{
	const struct deploy_placement *placement = order->placement ?: wanted->placement;
	const bool had_several = wanted && has_several(wanted->count, wanted->scaling);
	struct check check = { .command = command,
			       .cell = order->cell,
			       .wanted = wanted,
			       .pinned = placement->node };

	check.serves_mesh = policy->serves_mesh;
	check.is_spread =
		!check.pinned[0] && order_has_several(command, wanted, policy, order);
	check.is_moved = !wanted || strcmp(wanted->placement->node, check.pinned) != 0 ||
			 (check.is_spread && !had_several);
	return check;
}

/* False if there is nothing to check: on a lone node, or after a warning. */
static bool mesh_read(struct check *check)
{
	struct cell_call *call = command_call(check->command);
	struct nucleus_node_list nodes = { 0 };

	if (nucleus_nodes(call, &nodes) == 0 && nodes.n_nodes < 2)
		return false;
	for (size_t i = 0; i < nodes.n_nodes; i++)
		check->n_alive += nodes.nodes[i].state == NUCLEUS_NODE_STATE_ALIVE;
	if (stream_survey(call, &check->mesh) == 0)
		return true;
	command_note(check->command, "warning: the topics of %s were not checked: %s",
		     check->cell, cell_error(call)->text);
	return false;
}

/* A node other than the pinned one on which another cell, CELL, runs. NULL if there is none.
 */
static const char *node_of(const struct check *check, const char *cell)
{
	struct cell_call *call = command_call(check->command);
	struct nucleus_discover_cursor cursor;
	const struct nucleus_entry *entry;
	const char *node = NULL;

	if (!cell[0] || strcmp(cell, check->cell) == 0)
		return NULL;
	cursor = nucleus_discover(call, &(struct nucleus_query){ .cell = cell });
	while ((entry = nucleus_discover_next(&cursor)))
		if (!node && strcmp(entry->node, check->pinned) != 0)
			node = cell_arena_strdup(cell_arena(call), entry->node);
	(void)nucleus_discover_end(&cursor);
	return node;
}

/* ---- checking ---- */

/* Whether each node on which the cell may run delivers to GROUP. */
static bool is_delivered_everywhere(const struct check *check,
				    const struct stream_group_info *group)
{
	size_t n = 0;

	for (size_t i = 0; i < check->mesh.n_nodes; i++) {
		const struct stream_node_view *view = &check->mesh.nodes[i];

		if (!view_has_group(view, group->topic, group->group))
			continue;
		if (strcmp(view->node, check->pinned) == 0)
			return true;
		n++;
	}
	return n >= check->n_alive;
}

static const char *group_problem(const struct check *check,
				 const struct stream_node_view *view,
				 const struct stream_group_info *group, const struct use *use)
{
	struct cell_arena *arena = cell_arena(command_call(check->command));
	const bool is_own = strcmp(group->cell, check->cell) == 0;

	if (strcmp(group->topic, use->topic) != 0 || !group_subscribes(group) ||
	    strcmp(view->node, check->pinned) == 0)
		return NULL;
	if (!is_own && use->publishes && !is_delivered_everywhere(check, group))
		return cell_arena_printf(arena, "%s subscribes on %s", group->cell,
					 view->node);
	if (is_own && !check->serves_mesh && check->pinned[0] && (group->lag || group->dead))
		return cell_arena_printf(arena, "its group %s has messages left on %s",
					 group->group, view->node);
	return NULL;
}

/* Why the messages of USE would not reach their groups; NULL if they would. */
static const char *problem_find(const struct check *check, const struct use *use)
{
	struct cell_arena *arena = cell_arena(command_call(check->command));

	if (use->publishes && check->is_spread)
		return "the instances would not share it";
	if (use->broadcasts && check->is_spread)
		return "not all instances would get its messages";
	if (use->preloads && check->is_spread)
		return "not all instances would preload from it";
	for (size_t i = 0; i < check->mesh.n_nodes; i++) {
		const struct stream_node_view *view = &check->mesh.nodes[i];
		const struct stream_topic_info *topic = view_topic(view, use->topic);
		const char *node = NULL;

		if (topic && use->subscribes &&
		    (use->preloads || use->broadcasts || !check->serves_mesh))
			node = node_of(check, topic->program);
		if (node)
			return cell_arena_printf(arena, "%s publishes on %s", topic->program,
						 node);
		for (size_t k = 0; view->groups && k < view->groups->n_groups; k++) {
			const char *problem =
				group_problem(check, view, &view->groups->groups[k], use);

			if (problem)
				return problem;
		}
	}
	return NULL;
}

static bool stays_on_nodes(const struct check *check, const struct use *use)
{
	const struct stream_overview *mesh = &check->mesh;

	if (use->has_mode || overview_is_local(mesh, use->topic) ||
	    overview_is_shared(mesh, use->topic))
		return false;
	return !(check->prefers_raft || use->broadcasts) || mesh->obstacle[0] ||
	       !overview_is_new(mesh, use->topic);
}

static const char *advice_for(const struct check *check, const char *topic)
{
	struct cell_arena *arena = cell_arena(command_call(check->command));

	if (check->mesh.obstacle[0])
		return check->mesh.obstacle;
	if (overview_has(&check->mesh, topic))
		return cell_arena_printf(arena, "to share it, run: cell stream replicate %s",
					 topic);
	return "to share it, give its stream::topic replicate = \"raft\"";
}

/* Print the PROBLEM of TOPIC, unless it is NULL. Returns whether the deploy must stop. */
static bool problem_print(const struct check *check, const char *topic, const char *problem,
			  bool only_warns)
{
	const char *advice = problem ? advice_for(check, topic) : NULL;

	if (!advice)
		return false;
	if (only_warns)
		command_note(check->command,
			     "warning: each node has its own topic %s, and %s; %s", topic,
			     problem, advice);
	else
		out_print(&check->command->err, OUT_WARN,
			  "  each node has its own topic %s, and %s; %s\n", topic, problem,
			  advice);
	return !only_warns;
}

static bool use_check(const struct check *check, const struct use *use, bool only_warns)
{
	return stays_on_nodes(check, use) &&
	       problem_print(check, use->topic, problem_find(check, use), only_warns);
}

static int refuse(const struct check *check)
{
	return command_fail(
		check->command, CELL_FAILED_PRECONDITION,
		"messages of %s would stay on single nodes, so nothing was changed; "
		"--separate-tables accepts that",
		check->cell);
}

/* Whether TOPIC comes with the deploy of CELL, and was in no version before. */
static bool is_new_topic(struct command *command, const struct planned *cell,
			 const char *topic)
{
	const struct deploy_deployment *wanted = cell->wanted;
	const struct ops_declarations *stable;
	struct uses before = { 0 };

	if (!wanted)
		return true;
	if (deployment_has_passed(wanted, cell->version->bundle.hash))
		return false;
	stable =
		declarations_of(command, wanted, deployment_revision(wanted, wanted->stable));
	if (!stable || uses_read(command_call(command), stable, &before))
		return false;
	return !use_find(&before, topic);
}

static int guesses_check(const struct check *check, struct uses *uses)
{
	struct cell_call *call = command_call(check->command);
	int err = uses_guess(call, &check->mesh, check->cell, true, uses);

	for (size_t i = 0; !err && i < uses->n; i++)
		(void)use_check(check, &uses->at[i], true);
	if (!err && !uses->n && check->is_spread)
		command_note(
			check->command,
			"warning: the topics of %s are not known, and each node may have its "
			"own; `cell health --mesh` tells of messages that stay behind",
			check->cell);
	return err;
}

static bool prefers_raft(struct command *command, const struct options *o,
			 const struct version *version)
{
	return o->has_replicated_table || has_replicated_table(command, version);
}

int check_topics(struct command *command, const struct options *o, const struct planned *cell)
{
	const struct version *version = cell->version;
	struct check check = check_new(command, cell->wanted, &version->policy, cell->order);
	struct listing listing = { 0 };
	struct uses *uses = &listing.uses;
	bool is_refused = false;
	int err = listing_read(command, o->changes, version, &listing);

	if (err || !listing.may_call_stream || (listing.is_whole && !uses->n) ||
	    !mesh_read(&check))
		return err;
	check.prefers_raft = prefers_raft(command, o, version);
	if (!listing.is_whole)
		return guesses_check(&check, uses);
	for (const struct use *use = uses->at; use < uses->at + uses->n; use++) {
		const bool is_new = check.is_moved || is_new_topic(command, cell, use->topic);

		is_refused |= use_check(&check, use,
					!is_new || cell->order->placement->separate_tables);
	}
	return is_refused ? refuse(&check) : 0;
}

static bool may_run_apart(const struct planned *publisher, const struct planned *subscriber)
{
	const char *pinned = publisher->order->placement->node;

	if (publisher == subscriber || subscriber->version->policy.serves_mesh)
		return false;
	return !pinned[0] || strcmp(pinned, subscriber->order->placement->node) != 0;
}

struct participant {
	const struct planned *cell;
	struct listing listing;
};

/* check_topics() sees only what runs already. This checks the topics that are new. */
static bool pair_check(const struct check *check, const struct participant *publisher,
		       const struct participant *subscriber)
{
	struct command *command = check->command;
	const struct deploy_order *order = subscriber->cell->order;
	const char *problem =
		cell_arena_printf(cell_arena(command_call(command)),
				  "%s and %s may run apart", check->cell, order->cell);
	const bool only_warns = order->placement->separate_tables ||
				!subscriber->listing.is_whole || !publisher->listing.is_whole;
	bool is_refused = false;

	for (size_t i = 0; i < publisher->listing.uses.n; i++) {
		const struct use *use = &publisher->listing.uses.at[i];
		const struct use *other = use_find(&subscriber->listing.uses, use->topic);

		if (!use->publishes || !other || !other->subscribes || other->has_mode ||
		    !stays_on_nodes(check, use))
			continue;
		if (is_new_topic(command, publisher->cell, use->topic) ||
		    is_new_topic(command, subscriber->cell, use->topic))
			is_refused |= problem_print(check, use->topic, problem, only_warns);
	}
	return is_refused;
}

int check_topics_between(struct command *command, struct changes *changes,
			 const struct planned *cells, size_t n, bool has_replicated_table)
{
	struct participant *participants = command_alloc(command, n * sizeof *participants);
	struct check check = { .command = command, .prefers_raft = has_replicated_table };
	size_t n_users = 0;

	for (size_t i = 0; i < n; i++) {
		int err = listing_read(command, changes, cells[i].version,
				       &participants[i].listing);

		if (err)
			return err;
		participants[i].cell = &cells[i];
		if (participants[i].listing.uses.n && !n_users++)
			check.cell = cells[i].order->cell;
	}
	if (n_users < 2 || !mesh_read(&check))
		return 0;
	for (size_t i = 0; i < n; i++) {
		check.cell = cells[i].order->cell;
		for (size_t k = 0; k < n; k++)
			if (may_run_apart(&cells[i], &cells[k]) &&
			    pair_check(&check, &participants[i], &participants[k]))
				return refuse(&check);
	}
	return 0;
}

void check_topics_of_scaling(struct command *command, const struct deploy_deployment *wanted,
			     const struct deploy_order *order)
{
	const struct ops_declarations *all =
		declarations_of(command, wanted, revision_wanted(wanted));
	struct check check =
		check_new(command, wanted, revision_wanted(wanted)->policy, order);
	struct uses uses = { 0 };

	if (!all || !check.is_moved || uses_read(command_call(command), all, &uses) ||
	    !uses.n || !mesh_read(&check))
		return;
	for (size_t i = 0; i < uses.n; i++)
		(void)use_check(&check, &uses.at[i], true);
}

int topics_prefer_raft(struct command *command, const struct options *o,
		       const struct version *version)
{
	struct cell_call *call = command_call(command);
	struct listing listing = { 0 };
	struct uses *uses = &listing.uses;
	struct stream_overview mesh;
	int err = listing_read(command, o->changes, version, &listing);

	if (err || !listing.may_call_stream || !prefers_raft(command, o, version))
		return err;
	if (!listing.is_whole && stream_survey(call, &mesh) == 0)
		err = uses_guess(call, &mesh, version->bundle.cell, false, uses);
	for (size_t i = 0; !err && i < uses->n; i++) {
		const struct use *use = &uses->at[i];
		const struct stream_topic topic = { .name = use->topic,
						    .prefers_raft = true };

		if (!use->has_mode)
			err = stream_declare(call, &topic);
	}
	return err ? cell_wrap(cell_error_slot(call), err, "replicating its topics") : 0;
}
