/* Before a rollout: would the new version break the callers, or the old version? */
#include "cmd_check.h"

#include "../../core/libcell-json/schema.h"
#include "jobs_marks.cell.h"

#include <cell/internal/deliver.h>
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
			  struct strbuf *harms)
{
	const struct losses_matcher matcher = { .is_successor = is_same_job,
						.userdata = harms->arena };
	struct ops_schema_report before, after;
	struct cell_error why;
	int err = program_describe(command, next, &after, &why);

	if (err)
		(void)cell_wrap(&why, err, "the new version");
	else if ((err = stable_schema(command, wanted, stable, &before, &why)))
		(void)cell_wrap(&why, err, "the old version");
	else
		err = losses_list(&before, &after, matcher, harms, &why);
	if (err)
		command_note(command, "warning: the methods of %s were not checked: %s",
			     wanted->cell, why.text);
}

int check_version(struct command *command, const struct deploy_deployment *wanted,
		  const struct version *version, bool is_forced)
{
	const struct deploy_revision *revision = deployment_revision(wanted, wanted->stable);
	struct strbuf harms = strbuf_new(cell_arena(command_call(command)));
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
	if (!is_forced)
		check_methods(command, wanted, has_stable ? &stable : NULL, &next, &harms);
	check_tables(command, wanted, version, has_stable ? &stable : NULL, &next, &harms);
	if (harms.failed)
		return no_memory(&command->error, "the checks of %s", wanted->cell);
	if (harms.len == 0)
		return 0;
	for (const char *line = harms.text; *line; line = strchr(line, '\n') + 1) {
		out_print(&command->err, OUT_WARN, "  %.*s", (int)strcspn(line, "\n"), line);
		(void)fputc('\n', command->err.file);
	}
	if (is_forced) {
		command_note(command,
			     "warning: a rollback keeps the tables as the new version leaves "
			     "them, so revision %" PRIu64 " may fail on them for good",
			     wanted->stable);
		return 0;
	}
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"this version does not fit revision %" PRIu64
		" of %s, so nothing was changed; to roll it out anyway, add --force",
		wanted->stable, wanted->cell);
}
