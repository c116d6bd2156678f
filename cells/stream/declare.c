/* Releases, builds, starting programs and first publishes declare topics and groups. */
#include "follow.h"
#include "handover.h"
#include "holders.h"
#include "raft.h"
#include "renames.h"
#include "sealing.h"
#include "secrecy.h"
#include "stream.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <ops_release.cell.h>

#define SAY(call, ...) cell_arena_printf(cell_arena(call), __VA_ARGS__)

int declared_log(const struct declaring *how, int r)
{
	if (r == 0 && how->change)
		cell_log(CELL_LOG_INFO, "catalog", "declared", "change=\"%s\"", how->change);
	if (r == 0 && how->warning)
		cell_log(CELL_LOG_WARN, "catalog", "declared", "warning=\"%s\"",
			 how->warning);
	return r;
}

static int check_listed(const struct topic *topic, struct cell_call *call, const char *cell,
			const char *const *cells, size_t n, const char *list)
{
	if (!n || strings_have(cells, n, cell))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "%s is not among the %s of topic %s; add it to `%s` of its "
			   "stream::topic, and build that program",
			   *cell ? cell : "this program", list, topic->present_name, list);
}

int topic_check_writer(const struct topic *topic, struct cell_call *call, const char *cell)
{
	const struct stream_settings *of = topic->declared.settings;

	return check_listed(topic, call, cell, of->writers, of->n_writers, "writers");
}

int topic_check_reader(const struct topic *topic, struct cell_call *call, const char *cell)
{
	const struct stream_settings *of = topic->declared.settings;

	return check_listed(topic, call, cell, of->readers, of->n_readers, "readers");
}

/* ---- topics ---- */

static bool settings_differ(struct cell_call *call, const struct stream_settings *a,
			    const struct stream_settings *b)
{
	struct cell_bytes x = message_encode(cell_arena(call), &stream_settings_type, a);
	struct cell_bytes y = message_encode(cell_arena(call), &stream_settings_type, b);

	return !x.at || !y.at || x.len != y.len || memcmp(x.at, y.at, x.len) != 0;
}

/*
 * A topic whose program no longer holds it passes to that cell's new name. If its program
 * leaves now, it also passes to the only holder that is left.
 */
static void program_pass(const struct topic *old, const struct ops_release *release,
			 struct stream_topic *next)
{
	if (!old || holders_have(next, next->program))
		return;
	if (holders_have(next, release->program) && renames_had_cell(release, next->program))
		next->program = release->program;
	else if (next->n_holders == 1 && holders_have(&old->declared, next->program))
		next->program = next->holders[0].cell;
}

/*
 * A release changes NEXT's holders, and IN then has the settings that all of them need.
 * While there are holders, the settings of others do not count.
 */
static int holders_merge(struct cell_call *call, const struct topic *old,
			 struct stream_topic *in, struct declaring *how,
			 struct stream_topic *next)
{
	struct stream_settings *merged;

	if (!how->release && next->n_holders && in->settings) {
		if (!how->is_build && !holders_have(next, how->by) &&
		    settings_differ(call, in->settings, next->settings))
			how->warning =
				SAY(call, "topic %s keeps the settings that %s gave it",
				    old->present_name, next->holders[0].cell);
		in->settings = NULL;
	}
	if (!how->release)
		return 0;
	if (!holders_put(next, how->by, in->settings, cell_arena(call), &merged))
		return no_memory(cell_error_slot(call), "the topic %s", in->name);
	program_pass(old, how->release, next);
	in->settings = merged;
	if (merged && !holders_have(next, how->by))
		how->by = next->holders[0].cell;
	/* A rollback cannot bring messages back. */
	if (merged && old &&
	    (how->release->state != OPS_RELEASE_STATE_STABLE || how->release->may_go_back))
		merged->retention_ms =
			retention_longer(merged->retention_ms, next->settings->retention_ms);
	return 0;
}

/* Programs that share a header declare the same topic. An old one must not undo a change. */
static int settings_merge(struct stream *self, struct cell_call *call,
			  const struct topic *old, const struct stream_topic *in,
			  struct declaring *how, struct stream_topic *next)
{
	const struct stream_settings *settings;
	int r;

	if (!in->settings)
		return 0;
	r = mode_keep(self, call, old, in->settings, how, &settings);
	if (r < 0 || (*next->program && !settings_differ(call, settings, next->settings)))
		return r;
	if (!how->is_build && !how->release && *next->program &&
	    strcmp(next->program, how->by) != 0) {
		how->warning = SAY(call, "topic %s keeps the settings that %s gave it",
				   in->name, next->program);
		return 0;
	}
	if (old && !how->replicates && mode_check(self, call, old, settings) < 0)
		return cell_error(call)->code;
	if (old && settings_differ(call, settings, next->settings))
		how->change = SAY(call, "changed the settings of topic %s", in->name);
	next->settings = settings;
	next->program = *how->by ? how->by : "a program";
	return 0;
}

/* Records do not say who wrote them, so all publishers must number the fields alike. */
static int numbers_check(struct cell_call *call, const struct topic *old,
			 const struct schema_message *type, bool may_rename)
{
	uint32_t number;
	const struct schema_field *moved = fit_find_moved(old->type, type, &number);

	if (moved)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"topic %s has '%s' as field %u, and this program as field %u; "
			"change its number, in C with [[cell::field(%u)]]",
			old->present_name, moved->name, number, moved->number, number);
	for (size_t i = 0; !may_rename && i < type->n_fields; i++) {
		const struct schema_field *own = &type->fields[i];
		const struct schema_field *theirs = schema_field(old->type, own->number);
		int32_t known;

		/* The topic may have had that name before. */
		if (!theirs || (names_find(&NAMES_OF(old), own->name, &known) &&
				(uint32_t)known == own->number))
			continue;
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"topic %s has '%s' as field %u; give '%s' another number, in C with cell::field; if both are one member, %s must publish its new name first",
			old->present_name, theirs->name, own->number, own->name,
			*old->declared.program ? old->declared.program
					       : "its first publisher");
	}
	return 0;
}

static int publisher_check(struct cell_call *call, const struct topic *old,
			   const struct schema_message *type, const char *by)
{
	const bool is_owner = strcmp(by, old->declared.program) == 0;
	const bool is_version = !*old->declared.program && fit_is_version(old->type, type);
	int r = numbers_check(call, old, type, is_owner);

	if (r < 0)
		return r;
	r = fit_check_enums(&NAMES_OF(old), type, is_owner || is_version,
			    cell_error_slot(call));
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "topic %s", old->present_name);
	return 0;
}

/* NEXT takes the schema of IN, whose message is TYPE. */
static int schema_replace(struct cell_call *call, const struct topic *old,
			  const struct stream_topic *in, const struct schema_message *type,
			  struct stream_topic *next)
{
	struct former_names former = { 0 };
	int r = 0;

	if (old && old->schema && secrecy_remember(cell_arena(call), next, old->schema) < 0)
		return no_memory(cell_error_slot(call), "a topic's secrets");
	if (old && old->type)
		r = former_names_inherit(call, &former, &NAMES_OF(old), type, true);
	next->type = in->type;
	next->n_schema = in->n_schema;
	next->schema = in->schema;
	next->n_former_names = former.n;
	next->former_names = former.items;
	return r;
}

/* Keep the publisher's schema if it has a new name, secret or subject. Adds to *FIELDS. */
static int schema_merge(struct cell_call *call, const struct topic *old,
			const struct stream_topic *in, const struct declaring *how,
			struct stream_topic *next, struct fields *fields)
{
	const struct schema_message *type;
	struct schema *schema;
	int r = schema_parse(&schema, in->schema, in->n_schema, NULL, 0,
			     cell_error_slot(call));

	if (r < 0)
		return r;
	type = schema_message(schema, in->type);
	if (type)
		r = fields_add_message(call, fields, "", type, 0);
	else
		r = cell_refuse(call, CELL_INVALID_ARGUMENT,
				"the schema has no message '%.80s'", in->type);
	if (r == 0 && old && old->type)
		r = publisher_check(call, old, type, how->by);
	if (r == 0 && old && !how->is_learned)
		r = sealing_check_type(old, call, how->by, type, *fields);
	if (r == 0 &&
	    (!old || !old->type || !fit_is_subset(old->type, type) ||
	     secrecy_grows(old->schema, schema) || sealing_kinds_differ(old->type, type)))
		r = schema_replace(call, old, in, type, next);
	schema_release(schema);
	return r;
}

static int rename_add(struct cell_call *call, struct stream_topic *next,
		      struct stream_rename rename)
{
	struct stream_rename *all;

	for (size_t i = 0; i < next->n_renames; i++) {
		const struct stream_rename *known = &next->renames[i];

		if (strcmp(known->parent, rename.parent) == 0 &&
		    strcmp(known->from, rename.from) == 0 &&
		    strcmp(known->to, rename.to) == 0)
			return 0;
	}
	if (next->n_renames >= FORMER_NAMES_MAX)
		return 0;
	all = array_copy(cell_arena(call), next->renames, next->n_renames, 1, sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(call), "a rename");
	all[next->n_renames++] = rename;
	next->renames = all;
	return 0;
}

int topic_note_rename(struct stream *self, struct cell_call *call, const struct topic *topic,
		      struct stream_rename rename)
{
	int r = task_lock_take(&self->catalog, call);
	struct stream_topic next = topic->declared;

	if (r < 0)
		return r;
	r = rename_add(call, &next, rename);
	if (r == 0)
		r = topic_store(self, call, &next);
	task_lock_release(&self->catalog);
	return r;
}

/* Another node may have seen versions that this one has not. */
static int history_learn(struct cell_call *call, const struct stream_topic *in,
			 struct stream_topic *next)
{
	struct former_names all = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < next->n_former_names; i++)
		r = former_names_add(call, &all, next->former_names[i]);
	for (size_t i = 0; r == 0 && i < in->n_former_names; i++)
		r = former_names_add(call, &all, in->former_names[i]);
	for (size_t i = 0; r == 0 && i < in->n_renames; i++)
		r = rename_add(call, next, in->renames[i]);
	for (size_t i = 0; r == 0 && i < in->n_former_secrets; i++)
		if (secrecy_add(cell_arena(call), next, in->former_secrets[i]) < 0)
			r = no_memory(cell_error_slot(call), "a topic's secrets");
	next->n_former_names = all.n;
	next->former_names = all.items;
	return r;
}

int topic_fields_update(struct cell_call *call, const struct topic *old,
			const struct stream_topic *in, struct declaring *how,
			struct stream_topic *next)
{
	/* Until a program has published, a build may change everything. */
	const bool begins_anew = how->is_build && in->settings && !next->n_schema;
	struct fields all = { 0 }, own = { 0 };
	struct cell_error why;
	int r = 0;

	if (!begins_anew)
		all = FIELDS_OF(next);
	if (in->n_schema)
		r = schema_merge(call, old, in, how, next, &own);
	else
		own = FIELDS_OF(in);
	if (r < 0)
		return r;
	if (fit_check(all, own, true, &why) < 0)
		return cell_refuse(
			call, why.code,
			"topic %s has messages of another type: %s; give the member "
			"or the topic another name",
			in->name, why.text);
	r = fields_merge(call, &all, own);
	/* A subscriber may include an old header of the topic. That unseals nothing. */
	if (r == 0 && (in->n_schema || !fields_find_sealed(all, &own)))
		r = fields_seal_as(call, &all, own);
	next->n_fields = all.n;
	next->fields = all.items;
	return r;
}

static void groups_warn(struct stream *self, struct cell_call *call,
			const struct stream_topic *next, struct declaring *how)
{
	struct cell_error why;
	struct group *group;

	groups_walk(group, self)
		if (strcmp(group->topic->name, next->name) == 0 &&
		    !group->declared.is_dropped && !group->declared.is_withdrawn &&
		    next->n_fields && strcmp(group->declared.cell, how->by) != 0 &&
		    fit_check(FIELDS_OF(next), FIELDS_OF(&group->declared),
			      fit_is_version(group->topic->type, group->type), &why) < 0)
			how->warning = SAY(call, "group %s of %s does not fit topic %s: %s",
					   group->present_name, group->declared.cell,
					   group->topic->present_name, why.text);
}

static int topic_merge(struct stream *self, struct cell_call *call,
		       const struct stream_topic *in, struct declaring *how)
{
	static const struct stream_settings usual = { .retention_ms = RETENTION_MS };
	const struct topic *old = topic_named(self, in->name);
	struct stream_topic next = { .name = in->name, .settings = &usual, .program = "" };
	struct stream_topic wanted = *in;
	int r;

	if (old)
		next = old->declared;
	else
		how->change = SAY(call, "created topic %s", in->name);
	/* A subscriber may include the topic's header. Its declaration changes nothing. */
	if (old && !how->is_trusted && topic_check_writer(old, call, how->by) < 0 &&
	    (in->n_schema || strcmp(next.program, how->by) != 0))
		return in->n_schema ? CELL_PERMISSION_DENIED : 0;
	r = holders_merge(call, old, &wanted, how, &next);
	if (r == 0)
		r = settings_merge(self, call, old, &wanted, how, &next);
	if (r == 0)
		r = topic_fields_update(call, old, in, how, &next);
	if (r == 0 && how->replicates)
		r = mode_set_raft(call, how, &next);
	if (r == 0 && how->is_learned)
		r = history_learn(call, in, &next);
	if (r == 0 && (how->is_learned || how->renames))
		r = topic_aliases_take(self, call, in, &next);
	if (r < 0)
		return r;
	groups_warn(self, call, &next, how);
	if (how->only_checks)
		return 0;
	return topic_store(self, call, &next);
}

void topic_renew(struct stream *self, struct cell_call *call, struct topic *topic)
{
	struct group *group;

	topic->partitions = 0;
	topic->trouble.code = 0;
	cell_event_set(&self->expiry);
	groups_walk(group, self)
		if (group->topic == topic && group->is_supervised &&
		    group->log != topic_log(self, topic))
			(void)group_switch(group, call);
}

int topic_declare(struct stream *self, struct cell_call *call, const struct stream_topic *in,
		  struct declaring *how)
{
	int r = topic_name_check(in->name, cell_error_slot(call));
	struct topic *topic;

	if (r < 0)
		return r;
	mode_prepare(self, call, in, how);
	r = task_lock_take(&self->catalog, call);
	if (r < 0)
		return r;
	r = topic_merge(self, call, in, how);
	task_lock_release(&self->catalog);
	if (r < 0 || how->only_checks)
		return r;
	topic = topic_named(self, in->name);
	if (!topic)
		return 0;
	if (how->is_learned && in->n_aliases)
		merge_ask(self);
	follows_review(self);
	move_start(self, call, topic);
	survey_ask(self, SURVEY_NOW);
	if (how->change)
		topic_renew(self, call, topic);
	if (topic->declared.settings->is_replicated && !how->is_learned)
		raft_sync(self->raft);
	return 0;
}

/* ---- groups ---- */

static int subscription_complete(struct cell_call *call, struct stream_subscription *it)
{
	if (!it->parallel)
		it->parallel = 1;
	if (!it->has_retries)
		it->retries = it->broadcast ? 0 : 5;
	it->has_retries = true;
	if (!it->timeout_ms)
		it->timeout_ms = 30000;
	if (!it->backoff_ms)
		it->backoff_ms = 1000;
	if (it->broadcast && it->parallel > 1)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a broadcast keeps the order, so it has no `parallel`");
	if (it->parallel > PARALLEL_MAX || it->retries > RETRIES_MAX ||
	    it->timeout_ms > TIMEOUT_MAX_MS || it->backoff_ms > BACKOFF_MAX_MS)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"the limits are parallel %d, retries %d, timeout_ms %d and "
			"backoff_ms %d",
			PARALLEL_MAX, RETRIES_MAX, TIMEOUT_MAX_MS, BACKOFF_MAX_MS);
	return topic_name_check(it->topic, cell_error_slot(call))
		       ?: group_name_check(it->group, cell_error_slot(call));
}

/* A subscriber may follow the rename of a member before the publisher does. */
int group_check_fit(const struct topic *topic, struct cell_call *call,
		    const struct topics_group *group, const struct schema_message *type)
{
	const struct names names = { .message = type, .former = FORMER_NAMES_OF(group) };
	const struct fields known = FIELDS_OF(&topic->declared);
	struct fields read;
	int r;

	if (!known.n)
		return 0;
	r = fields_as_known(call, known, FIELDS_OF(group), &names, &read);
	if (r < 0)
		return r;
	return fit_check(known, read, fit_is_version(topic->type, type),
			 cell_error_slot(call));
}

static int group_check(const struct topic *topic, struct cell_call *call,
		       const struct topics_group *in, const struct schema_message *type)
{
	int r = group_check_fit(topic, call, in, type);

	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "the message does not fit topic %s", topic->present_name);
	return topic_check_reader(topic, call, in->cell);
}

/* A method has one group. Its former one would give it each message a second time. */
static int formers_detach(struct stream *self, struct cell_call *call,
			  const struct topics_group *next)
{
	const struct group *own =
		group_find(self, next->settings->topic, next->settings->group);
	struct group *group;
	int r = 0;

	groups_walk(group, self) {
		struct topics_group former = group->declared;

		if (r < 0 || group == own || !*next->method ||
		    strcmp(former.method, next->method) != 0 ||
		    strcmp(former.cell, next->cell) != 0)
			continue;
		former.method = "";
		former.n_schema = 0;
		r = group_history_take(call, &group->declared, &former);
		if (r == 0)
			r = group_store(self, call, &former);
	}
	return r;
}

/* A new group learns from one that has the same message. */
int group_inherit(struct stream *self, struct cell_call *call, const struct group *old,
		  const struct schema_message *type, struct topics_group *next)
{
	struct former_names former = { 0 };
	const struct group *other;
	bool moves = old && old->type && strcmp(old->declared.cell, next->cell) != 0;
	int r = 0;

	/* Another cell may number its fields in its own way. */
	if (moves && !is_own_cell(next, old->declared.cell) &&
	    !fit_is_subset(old->type, type)) {
		moves = false;
		old = NULL;
	}
	groups_walk(other, self)
		if ((!old || !old->type) && other->type &&
		    strcmp(other->declared.cell, next->cell) == 0 &&
		    strcmp(other->type->name, type->name) == 0)
			old = other;
	if (old && old->type)
		r = former_names_inherit(call, &former, &NAMES_OF(old), type, moves);
	next->n_former_names = former.n;
	next->former_names = former.items;
	return r;
}

/* A drop forgets the position, so it is no advice while a release has the group. */
static int taken_refuse(struct cell_call *call, const struct group *old,
			const struct topics_group *next)
{
	const char *topic = old->topic->present_name, *name = old->present_name;

	if (old->declared.is_released && !old->declared.is_withdrawn && !next->is_released)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"group %s of topic %s belongs to the cell %s; choose another, "
			"or to move it within an application, build on another node",
			name, topic, old->declared.cell);
	return cell_refuse(call, CELL_ALREADY_EXISTS,
			   "group %s of topic %s belongs to the cell %s; choose another "
			   "group, or run: cell stream drop %s %s",
			   name, topic, old->declared.cell, topic, name);
}

static int group_merge(struct stream *self, struct cell_call *call, struct topics_group *next,
		       struct declaring *how)
{
	const struct stream_subscription *of = next->settings;
	const struct topic *topic = topic_find(self, of->topic);
	const struct group *old = group_find(self, of->topic, of->group);
	const bool has_run = old && *old->declared.method;
	const bool is_taken = has_run && strcmp(old->declared.cell, next->cell) != 0;
	const char *topic_name = topic ? topic->present_name : of->topic;
	const char *name = next->present_name;
	int r = 0;

	if (how->type)
		r = group_inherit(self, call, old, how->type, next);
	if (r == 0 && topic)
		r = group_check(topic, call, next, how->type);
	if (r == 0 && old)
		r = group_history_take(call, &old->declared, next);
	if (r < 0)
		return r;
	if (old && old->declared.is_dropped) {
		next->is_dropped = true;
		next->is_unheard = !how->is_build;
		how->warning =
			SAY(call,
			    "group %s was dropped, and gets no messages; to bring it back, "
			    "run: cell stream seek %s %s start",
			    name, topic_name, name);
	} else if (is_taken && how->is_build) {
		/* A build only guesses the name of its cell. */
		how->warning = SAY(call,
				   "group %s of topic %s belongs to the cell %s; unless you "
				   "move it within an application, choose another group",
				   name, topic_name, old->declared.cell);
		return 0;
	} else if (is_taken && !handover_is_allowed(old, next)) {
		return taken_refuse(call, old, next);
	} else if (is_taken && !old->declared.is_withdrawn) {
		return handover_prepare(self, call, old, next);
	} else if (is_taken) {
		how->change = SAY(call, "moved group %s of topic %s from %s to %s", name,
				  topic_name, old->declared.cell, next->cell);
	}
	if (!old)
		how->change = SAY(call, "created group %s of topic %s", name, topic_name);
	/* The running program decides, and not the one that is being built. */
	if (how->only_checks || (how->is_build && (has_run || next->is_dropped)))
		return 0;
	if (!topic)
		r = topic_merge(self, call, &(struct stream_topic){ .name = of->topic },
				&(struct declaring){ .by = how->by });
	if (r < 0)
		return r;
	r = formers_detach(self, call, next);
	if (r < 0)
		return r;
	if (old && old->declared.successor &&
	    strcmp(old->declared.successor->cell, next->cell) != 0)
		next->successor = old->declared.successor;
	if (strcmp(name, of->group) == 0)
		next->present_name = "";
	return group_store(self, call, next);
}

int group_declare(struct stream *self, struct cell_call *call, const struct topics_group *in,
		  struct declaring *how)
{
	struct stream_subscription settings = *in->settings;
	struct topics_group next = { .settings = &settings,
				     .cell = in->cell,
				     .n_fields = in->n_fields,
				     .fields = in->fields,
				     .method = how->is_build ? "" : in->method,
				     .n_schema = how->is_build ? 0 : in->n_schema,
				     .schema = in->schema,
				     .is_released = in->is_released && how->type };
	int r = subscription_complete(call, &settings);
	struct group *group;

	if (r < 0)
		return r;
	if (how->type) {
		next.present_name = in->present_name;
		next.n_aliases = in->n_aliases;
		next.aliases = in->aliases;
		next.n_cells = in->n_cells;
		next.cells = in->cells;
		next.n_cell_names = in->n_cell_names;
		next.cell_names = in->cell_names;
		next.n_former_methods = in->n_former_methods;
		next.former_methods = in->former_methods;
		next.older_method = in->older_method;
		next.is_arriving = in->is_arriving;
	}
	r = task_lock_take(&self->catalog, call);
	if (r < 0)
		return r;
	r = group_resolve(self, call, &next);
	if (r == 0)
		r = group_merge(self, call, &next, how);
	task_lock_release(&self->catalog);
	if (r < 0 || how->only_checks)
		return r;
	group = group_find(self, next.settings->topic, next.settings->group);
	if (group) {
		survey_ask(self, SURVEY_NOW);
		r = group_renew(group, call);
		group_resume(group);
	}
	return r;
}
