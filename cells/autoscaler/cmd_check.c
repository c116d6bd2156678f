/* Before a rollout: would the new version break the callers, or the old version? */
#include "cmd_check.h"

#include "jobs_marks.cell.h"

#include <cell/internal/deliver.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/losses.h>

#define SCHEMA_MS 3000

/* The job whose runs METHOD gets. NULL for another method. */
static const char *job_name(const struct schema_method *method, struct cell_arena *arena)
{
	struct jobs_job job;

	if (schema_mark(&method->options, MARK_JOBS_FIRST, &jobs_job_type, &job, arena,
			NULL) <= 0)
		return NULL;
	return cell_arena_printf(arena, "%s %s", job.workflow ? "workflow" : "job",
				 *job.name ? job.name : method->name);
}

/* A renamed subscriber is a loss: its inbox knows messages by the function's name. */
static bool is_same_job(const struct schema_method *was, const struct schema_method *is,
			void *arena)
{
	const char *before = job_name(was, arena);
	const char *after = before ? job_name(is, arena) : NULL;

	return after && strcmp(before, after) == 0;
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

static void check_methods(struct command *command, const struct deploy_deployment *wanted,
			  const struct program *stable, const struct program *next,
			  struct strbuf *harms, struct strbuf *gone)
{
	const struct losses_matcher matcher = { .is_successor = is_same_job,
						.is_stored = is_delivered,
						.userdata = harms->arena };
	struct ops_schema_report before, after;
	struct cell_error why;
	int err = program_describe(command, next, &after, &why);

	if (err)
		(void)cell_wrap(&why, err, "the new version");
	else if ((err = stable_schema(command, wanted, stable, &before, &why)))
		(void)cell_wrap(&why, err, "the old version");
	else
		err = losses_list(&before, &after, matcher, harms, gone, &why);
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

int check_version(struct command *command, const struct options *o,
		  const struct planned *cell)
{
	const struct deploy_deployment *wanted = cell->wanted;
	const struct version *version = cell->version;
	const struct deploy_revision *revision = deployment_revision(wanted, wanted->stable);
	struct strbuf harms = strbuf_new(cell_arena(command_call(command)));
	/* What an undo may take away: the additions of the version that it undoes. */
	struct strbuf added = strbuf_new(harms.arena);
	struct strbuf *gone = &harms;
	struct program stable, next;
	struct version old;
	bool has_stable;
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
	if (!o->force)
		check_methods(command, wanted, has_stable ? &stable : NULL, &next, &harms,
			      gone);
	if (added.len)
		err = check_newer_callers(command, o, wanted, &harms);
	if (err)
		return err;
	check_tables(command, cell, has_stable ? &stable : NULL, &next, &harms);
	if (has_stable && stable.may_open_sealed && !next.may_open_sealed)
		strbuf_put(&harms,
			   "this version cannot open the personal data that %s has sealed; "
			   "build it again, with security = app under [uses]\n", wanted->cell);
	if (harms.failed || added.failed)
		return no_memory(&command->error, "the checks of %s", wanted->cell);
	if (added.len && !harms.len)
		command_note(command,
			     "the undo takes away what the newer version of %s has added:",
			     wanted->cell);
	if (harms.len || !command->opts.common.quiet)
		lines_print(command, &added);
	lines_print(command, &harms);
	if (harms.len == 0)
		return 0;
	if (o->force) {
		command_note(command,
			     "warning: a rollback keeps the tables' new columns, so revision %" PRIu64
			     " may fail on them for good; it brings the old rules back, "
			     "and an old expiry then deletes rows",
			     wanted->stable);
		return 0;
	}
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"this version does not fit revision %" PRIu64
		" of %s, so nothing was changed; to roll it out anyway, add --force",
		wanted->stable, wanted->cell);
}
