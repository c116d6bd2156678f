/*
 * Brings the output up to date. All files are compared first, then all new texts are written
 * beside their files, and only then are they renamed. So a refusal or a full disk changes no
 * file.
 */
#include "cmd.h"

#include "base/array.h"
#include "disk.h"

#include <cell/internal/unique.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum state { STATE_CURRENT, STATE_STALE, STATE_MISSING, STATE_LEFT_OVER };

static const struct {
	const char *found, *done;
} words[] = {
	[STATE_CURRENT] = { "current", "kept" },
	[STATE_STALE] = { "stale", "wrote" },
	[STATE_MISSING] = { "missing", "wrote" },
	[STATE_LEFT_OVER] = { "left-over", "removed" },
};

struct change {
	const char *path;
	enum state state;
	const char *text;      /* the new one; NULL for a left-over file */
	const char *target;    /* PATH, or the file that it links to */
	const char *temporary; /* NULL: there is none */
};

struct plan {
	struct change *changes;
	size_t n;
	struct map paths, suffixes; /* of the generated files */
	struct cell_error *err;
};

/* Whether the first line is a comment sign and our mark. */
static bool is_generated(const char *text)
{
	static const char mark[] = " " GENERATE_MARK "\n";

	return strncmp(text + strspn(text, "#/"), mark, strlen(mark)) == 0;
}

static const char *suffix_of(const char *path)
{
	const char *dot = strrchr(path, '.');

	return dot ? dot : "";
}

/* Texts are compared, not bytes: git may check a file out with other line ends. */
static int plan_file(struct plan *plan, const char *path, const char *text)
{
	struct change change = { path, STATE_MISSING, text, .target = path };
	char *old, real[PATH_MAX];
	struct stat status;

	if (lstat(path, &status) == 0 || errno != ENOENT) {
		int r = disk_read_text(path, &old, plan->err);

		if (r < 0)
			return r;
		if (*old && !is_generated(old))
			return cell_fail(plan->err, CELL_ALREADY_EXISTS,
					 "%s was not written by cell generate; "
					 "remove it or choose another --output",
					 path);
		if (!realpath(path, real))
			return disk_fail(path, plan->err);
		change.target = gen_printf("%s", real);
		change.state = strcmp(old, text) == 0 ? STATE_CURRENT : STATE_STALE;
	}
	(void)map_put(&plan->paths, path, path);
	(void)map_put(&plan->suffixes, suffix_of(path), path);
	array_add(plan->changes, plan->n, change);
	return 0;
}

/* The suffix protects backup copies, and the output for another language. */
static bool is_left_over(const struct plan *plan, const char *path)
{
	struct stat status;
	char *text;

	return !map_get(&plan->paths, path) && map_get(&plan->suffixes, suffix_of(path)) &&
	       lstat(path, &status) == 0 && S_ISREG(status.st_mode) &&
	       disk_read_text(path, &text, NULL) == 0 && is_generated(text);
}

/* FOLDER ends in '/'. */
static int plan_left_overs(struct plan *plan, const char *folder)
{
	DIR *dir = opendir(folder);

	if (!dir)
		return errno == ENOENT ? 0 : disk_fail(folder, plan->err);
	for (const struct dirent *entry; (entry = readdir(dir));) {
		const struct change change = { .path = gen_printf("%s%s", folder,
								  entry->d_name),
					       .state = STATE_LEFT_OVER };

		if (is_left_over(plan, change.path))
			array_add(plan->changes, plan->n, change);
	}
	(void)closedir(dir);
	return 0;
}

static int change_compare(const void *left, const void *right)
{
	const struct change *a = left, *b = right;

	return strcmp(a->path, b->path);
}

static int plan_make(struct plan *plan, const char *root, const struct codegen_output *output)
{
	const char *slash = *basename(root) ? "/" : "";
	struct map folders = { 0 };
	int r = 0;

	if (!output->is_folder && !*slash)
		return cell_fail(plan->err, CELL_INVALID_ARGUMENT,
				 "--output must name a file, such as %s%s", root,
				 output->files[0].path);
	if (!output->is_folder)
		return plan_file(plan, root, output->files[0].text);
	for (size_t i = 0; r == 0 && i < output->n_files; i++)
		r = plan_file(plan, gen_printf("%s%s%s", root, slash, output->files[i].path),
			      output->files[i].text);
	for (size_t i = 0, n = plan->n; r == 0 && i < n; i++) {
		const char *path = plan->changes[i].path;
		const char *folder = gen_printf("%.*s", (int)(basename(path) - path), path);

		if (!map_put(&folders, folder, folder))
			r = plan_left_overs(plan, folder);
	}
	if (plan->changes)
		qsort(plan->changes, plan->n, sizeof *plan->changes, change_compare);
	return r;
}

static int change_prepare(struct change *change, struct cell_error *err)
{
	const char *temporary;
	struct stat status;
	int r;

	if (change->state != STATE_STALE && change->state != STATE_MISSING)
		return 0;
	temporary = gen_printf("%s/.cell-generate-%08x%08x", disk_folder(change->target),
			       unique_number(), unique_number());
	r = disk_create(temporary,
			(struct blob){ (const uint8_t *)change->text, strlen(change->text) },
			NULL);
	if (r < 0)
		return cell_fail(err, r, "writing %s: %s", change->path, strerror(-r));
	change->temporary = temporary;
	if (stat(change->target, &status) == 0)
		(void)chmod(temporary, status.st_mode & 0777);
	return 0;
}

static int change_commit(struct change *change, struct cell_error *err)
{
	if (change->state == STATE_LEFT_OVER && unlink(change->path) < 0 && errno != ENOENT)
		return disk_fail(change->path, err);
	if (change->temporary && rename(change->temporary, change->target) < 0)
		return disk_fail(change->path, err);
	change->temporary = NULL;
	return 0;
}

static int plan_apply(struct plan *plan)
{
	int r = 0;

	disk_hold_signals(true);
	for (size_t i = 0; r == 0 && i < plan->n; i++)
		r = change_prepare(&plan->changes[i], plan->err);
	for (size_t i = 0; r == 0 && i < plan->n; i++)
		r = change_commit(&plan->changes[i], plan->err);
	for (size_t i = 0; i < plan->n; i++)
		if (plan->changes[i].temporary)
			(void)unlink(plan->changes[i].temporary);
	disk_hold_signals(false);
	return r;
}

static bool plan_is_current(const struct plan *plan)
{
	for (size_t i = 0; i < plan->n; i++)
		if (plan->changes[i].state != STATE_CURRENT)
			return false;
	return true;
}

static void plan_print_json(const struct plan *plan, struct command *command)
{
	json_t *files = json_array();

	for (size_t i = 0; i < plan->n; i++)
		(void)json_array_append_new(files,
					    json_pack("{s:s, s:s}", "path",
						      plan->changes[i].path, "state",
						      words[plan->changes[i].state].found));
	(void)command_json(command, json_pack("{s:o}", "files", files));
	(void)fflush(stdout);
}

/* Like a compiler, a single run is silent. But it names each file that it removes. */
static void change_print(const struct change *change, const struct round *round)
{
	const struct command *command = round->command;
	const bool is_verbose = command->opts.common.verbose;

	if (change->state == STATE_CURRENT && !is_verbose)
		return;
	if (round->options->check)
		out_print(&command->out, OUT_PLAIN, "%s: %s\n", words[change->state].found,
			  change->path);
	else if (is_verbose || round->watch || change->state == STATE_LEFT_OVER)
		command_note(command, "%s %s", words[change->state].done, change->path);
}

int output_update(struct round *round, const struct codegen_output *output)
{
	const struct options *o = round->options;
	struct plan plan = { .err = &round->error };
	int r = plan_make(&plan, o->output, output);

	if (r == 0 && !o->check)
		r = plan_apply(&plan);
	if (r < 0 || (round->watch && plan_is_current(&plan)))
		return r;
	if (round->command->is_json)
		plan_print_json(&plan, round->command);
	else
		for (size_t i = 0; i < plan.n; i++)
			change_print(&plan.changes[i], round);
	if (!o->check || plan_is_current(&plan))
		return 0;
	round->command->exit_on_error = 1;
	return cell_fail(plan.err, CELL_FAILED_PRECONDITION,
			 "%s is out of date; run the command without --check", o->output);
}
