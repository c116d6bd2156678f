/* Before a rollout: would the new version break the callers, or the old version? */
#include "cmd_changes.h"
#include "cmd_check.h"
#include "cmd_check_api.h"

#include "jobs_marks.cell.h"
#include "stream_marks.cell.h"

#include <cell/internal/deliver.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/losses.h>
#include <cell/internal/text.h>

#define SCHEMA_MS 3000

/* Finds the method that takes another's place in the new version. */
struct successors {
	struct command *command;
	const char *cell;
	const struct ops_declarations *next; /* NULL: the program registers itself */
	const struct api *api;
	struct inventory *inventory;
	const char *caller; /* another deployed cell that may call this one; or NULL */
};

/* Whether the new version's item IS is the item WAS, such as "job shop/mail". */
static bool is_same_item(const struct successors *all, const char *was, const char *is)
{
	for (size_t i = 0; all->next && i < all->next->n_renamed; i++) {
		const struct ops_renamed *renamed = &all->next->renamed[i];

		if (strcmp(renamed->item, is) == 0 &&
		    strings_have(renamed->names, renamed->n_names, was))
			return true;
	}
	return strcmp(was, is) == 0;
}

/* The job whose runs METHOD gets. NULL for another method. */
static const char *job_item(const struct successors *all, const struct schema_method *method)
{
	struct jobs_job job;

	if (schema_mark(&method->options, MARK_JOBS_FIRST, &jobs_job_type, &job,
			cell_arena(command_call(all->command)), NULL) <= 0)
		return NULL;
	return command_text(all->command, "job %s/%s", all->cell,
			    *job.name ? job.name : method->name);
}

static bool is_same_job(const struct successors *all, const struct schema_method *was,
			const struct schema_method *is)
{
	const char *before = job_item(all, was);
	const char *after = before ? job_item(all, is) : NULL;

	return after && is_same_item(all, before, after);
}

/* Returns false if METHOD is no subscriber. */
static bool subscription_read(const struct successors *all,
			      const struct schema_method *method,
			      struct stream_subscription *ret)
{
	char name[128];

	if (schema_mark(&method->options, MARK_STREAM_FIRST, &stream_subscription_type, ret,
			cell_arena(command_call(all->command)), NULL) <= 0)
		return false;
	if (!*ret->group)
		ret->group = command_text(all->command, "%s-%s", all->cell,
					  schema_snake(name, sizeof name, method->name));
	return true;
}

static bool is_same_group(const struct successors *all, const struct schema_method *was,
			  const struct schema_method *is)
{
	struct command *command = all->command;
	struct stream_subscription old, now;
	const char *item;

	if (!subscription_read(all, was, &old) || !subscription_read(all, is, &now))
		return false;
	item = command_text(command, "group %s/%s", now.topic, now.group);
	if (is_same_item(all, command_text(command, "group %s/%s", old.topic, old.group),
			 item))
		return true;
	/* A renamed topic takes its groups along. */
	return is_same_item(all, command_text(command, "topic %s", old.topic),
			    command_text(command, "topic %s", now.topic)) &&
	       is_same_item(all, command_text(command, "group %s/%s", now.topic, old.group),
			    item);
}

static bool is_successor(const struct schema_method *was, const struct schema_method *is,
			 void *userdata)
{
	const struct successors *all = userdata;

	return is_same_job(all, was, is) || is_same_group(all, was, is) ||
	       api_passes_route(all->api, was->full_name, is->full_name);
}

/* The clients of a route never see the name of its method. Other cells do. */
static bool may_go(const struct schema_method *method, void *userdata)
{
	const struct successors *all = userdata;

	return api_had_route(all->api, method->full_name) && !all->caller;
}

/* check_rollout() counts the runs that have a value for the field. */
static bool may_lose_field(const struct schema_method *method, void *userdata)
{
	const struct successors *all = userdata;
	const char *job = job_item(all, method);

	if (!job || !all->next || !inventory_counts_members(all->inventory, job))
		return false;
	warn_always(all->command,
		    "the request of the %s loses a member; runs that the old version starts "
		    "during the rollout lose their value for it",
		    job);
	return true;
}

/* Jobs and subscribers. */
static bool is_delivered(const struct schema_method *method, void *)
{
	const struct descriptor_marks marks = { .piece = descriptor_of(method->options.bytes,
								       method->options.len) };

	return deliverer_of(marks) != NULL;
}

/*
 * Both versions are asked in the same way, if possible. An instance also lists the services
 * that its start has added, and the description of the new version cannot have those.
 */
static int stable_schema(struct command *command, const struct deploy_deployment *wanted,
			 const struct program *stable, struct ops_schema_report *ret_schema,
			 struct cell_error *why)
{
	struct cell_call *call = command_call(command);
	int err = stable ? program_describe(command, stable, ret_schema, why)
			 : cell_fail(why, CELL_UNAVAILABLE, "no node has it");

	/* During a rollout the new version might answer. */
	if (!err || !wanted->count || wanted->n_revisions != 1)
		return err;
	call = cell_to(cell_within_ms(call, SCHEMA_MS), wanted->cell, 0);
	return ops_schema(call, ret_schema) == 0 ? 0 : err;
}

static void check_methods(struct successors *successors, const struct deploy_deployment *wanted,
			  const struct program *stable, const struct program *next,
			  struct harms *harms, struct strbuf *gone)
{
	struct command *command = successors->command;
	const struct losses_matcher matcher = { .is_successor = is_successor,
						.is_stored = is_delivered,
						.may_go = may_go,
						.may_lose_field = may_lose_field,
						.userdata = successors };
	struct ops_schema_report before, after;
	struct cell_error why;
	int err = program_describe(command, next, &after, &why);

	if (err)
		(void)cell_wrap(&why, err, "the new version");
	else if ((err = stable_schema(command, wanted, stable, &before, &why)))
		(void)cell_wrap(&why, err, "the old version");
	else
		err = losses_list(&before, &after, matcher, &harms->callers, gone,
				  &harms->numbers, &why);
	if (err)
		command_note(command, "warning: the methods of %s were not checked: %s",
			     wanted->cell, why.text);
}

static void lines_print(struct command *command, const struct strbuf *lines)
{
	if (lines->len == 0)
		return;
	for (const char *line = lines->text; *line; line = strchr(line, '\n') + 1) {
		out_print(&command->err, OUT_WARN, "  %.*s", (int)strcspn(line, "\n"), line);
		(void)fputc('\n', command->err.file);
	}
}

/* Print HARMS. Refuse the version, unless O accepts each of them. */
static int harms_judge(struct command *command, const struct options *o,
		       const struct deploy_deployment *wanted, const struct harms *harms)
{
	const bool hurts_callers = harms->callers.len && !options_accept(o, "callers");
	const bool hurts_old = (harms->old_version.len || harms->unreadable.len) &&
			       !options_accept(o, "old-version");
	const bool misreads = harms->numbers.len && !options_accept(o, "numbers");
	const char *remedy;

	lines_print(command, &harms->callers);
	lines_print(command, &harms->numbers);
	lines_print(command, &harms->old_version);
	lines_print(command, &harms->unreadable);
	lines_print(command, &harms->fatal);
	if (o->force || (!hurts_callers && !hurts_old && !misreads && !harms->fatal.len)) {
		if (harms->unreadable.len)
			command_note(
				command,
				"warning: this version fails on rows with such a number, "
				"may misread such an enumerator, and reads NULL as zero");
		if (harms->old_version.len || harms->fatal.len)
			command_note(
				command,
				"warning: a rollback keeps the tables' new columns, so revision "
				"%" PRIu64 " may fail on them for good; it brings the old rules "
				"back, and an old expiry then deletes rows",
				wanted->stable);
		return 0;
	}
	if (harms->is_denied)
		remedy = "first mend what the database says above";
	else if (harms->fatal.len && o->is_undo)
		remedy = "an undo changes no source, so change the rows first, or edit the "
			 "source of that version and deploy it";
	else if (harms->fatal.len)
		remedy = "change the program or its rows first";
	else if (misreads)
		remedy = "messages would be misread, so keep each number, in C with "
			 "[[cell::field(N)]]; --accept numbers takes that risk";
	else
		remedy = command_text(command, "to roll it out anyway, add%s%s",
				      hurts_callers ? " --accept callers" : "",
				      hurts_old ? " --accept old-version" : "");
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "this version does not fit revision %" PRIu64
			    " of %s, so nothing was changed; %s",
			    wanted->stable, wanted->cell, remedy);
}

int check_version(struct command *command, const struct options *o,
		  const struct planned *cell)
{
	const struct deploy_deployment *wanted = cell->wanted;
	const struct version *version = cell->version;
	const struct deploy_revision *revision = deployment_revision(wanted, wanted->stable);
	struct cell_arena *arena = cell_arena(command_call(command));
	struct harms harms = { .callers = strbuf_new(arena),
			       .numbers = strbuf_new(arena),
			       .old_version = strbuf_new(arena),
			       .unreadable = strbuf_new(arena),
			       .fatal = strbuf_new(arena) };
	/* What an undo may take away: the additions of the version that it undoes. */
	struct strbuf added = strbuf_new(arena);
	struct strbuf *gone = &harms.callers;
	struct successors successors = { .command = command, .cell = wanted->cell };
	struct program stable, next;
	struct api api;
	struct version old;
	bool has_stable, has_harms;
	int err;

	if (!revision || strcmp(revision->bundle, version->bundle.hash) == 0)
		return 0;
	err = program_read(command, &version->bundle, &next);
	if (err)
		return err;
	has_stable = version_fetch(command, revision, &old) == 0 &&
		     program_read(command, &old.bundle, &stable) == 0;
	/* A failure there must not become the text of a later one. */
	command->error = (struct cell_error){ .code = 0 };
	if (o->goes_back && is_older_version(wanted, version))
		gone = &added;
	api = api_read(command, cell);
	successors.api = &api;
	successors.inventory = &o->changes->inventory;
	successors.next = declarations_in(command, cell->order->release, version->bundle.hash);
	err = caller_find(command, wanted->cell, &successors.caller);
	if (!err && has_stable)
		err = api_warn(command, &api, &stable, &next);
	if (err)
		return err;
	check_stored(command, cell);
	/* The callers of a renamed cell change with it. */
	if (!o->force && !o->predecessor)
		check_methods(&successors, wanted, has_stable ? &stable : NULL, &next,
			      &harms, gone);
	if (harms.callers.len && successors.caller)
		strbuf_put(&harms.callers, "%s may call %s\n", successors.caller, wanted->cell);
	if (added.len)
		err = check_newer_callers(command, o, wanted, &harms.callers);
	if (err)
		return err;
	check_tables(command, cell, has_stable ? &stable : NULL, &next, &harms);
	if (has_stable && stable.may_open_sealed && !next.may_open_sealed)
		strbuf_put(&harms.fatal,
			   "this version cannot open the personal data that %s has sealed; "
			   "build it again, with security = app under [uses]\n", wanted->cell);
	if (harms.callers.failed || harms.old_version.failed || harms.fatal.failed ||
	    harms.unreadable.failed || added.failed)
		return no_memory(&command->error, "the checks of %s", wanted->cell);
	has_harms = harms.callers.len || harms.numbers.len || harms.old_version.len ||
		    harms.unreadable.len || harms.fatal.len;
	if (added.len && !has_harms)
		command_note(command,
			     "the undo takes away what the newer version of %s has added:",
			     wanted->cell);
	if (has_harms || !command->opts.common.quiet)
		lines_print(command, &added);
	return harms_judge(command, o, wanted, &harms);
}
