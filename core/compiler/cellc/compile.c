/*
 * All output is first written to a temporary folder beside its target, and renamed once the
 * compiler and the cells have succeeded. After a failure the old output is still there.
 */
#include "compile.h"

#include "cache/check_cache.h"
#include "output/bare_values.h"
#include "output/blame.h"
#include "output/depfile.h"
#include "expand/deployed.h"
#include "expand/expand.h"
#include "expand/grant_list.h"
#include "output/link.h"
#include "output/link_trial.h"
#include "util/fs.h"
#include "util/process.h"
#include "output/compile_step.h"
#include "job.h"
#include "util/writer.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/policy.h>
#include <cell/internal/table/engine.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* From version 15 on, clang warns that line markers are an extension. */
static const char clang_prologue[] =
	"#if __has_warning(\"-Wgnu-line-marker\")\n"
	"#pragma clang diagnostic ignored \"-Wgnu-line-marker\"\n"
	"#endif\n";

/* ---- files ---- */

/* The folder of PATH, "." if it has none. */
static const char *folder_of(const char *path, struct cell_arena *arena)
{
	const char *slash = strrchr(path, '/');

	if (!slash)
		return ".";
	return slash == path ? "/" : cell_arena_strndup(arena, path, (size_t)(slash - path));
}

static const char *temp_folder(void)
{
	const char *temp = getenv("TMPDIR");

	return temp && *temp ? temp : "/tmp";
}

/* PATH with symbolic links resolved, or unchanged if it does not exist. */
static const char *behind_links(const char *path, struct cell_arena *arena)
{
	char *real = realpath(path, NULL);
	const char *copy = real ? cell_arena_strdup(arena, real) : path;

	free(real);
	return copy ? copy : path;
}

/* /dev/null and the like are written to, never replaced. */
static bool is_special(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && !S_ISREG(st.st_mode);
}

/* Write a new file with the source's mtime, which __TIMESTAMP__ shows. */
static int file_put(struct job *job, const char *path, const char *const *texts,
		    const size_t *lens, size_t n)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666), r = 0;
	struct stat st;

	if (fd < 0)
		return cell_fail(&job->err, -errno, "writing '%s': %s", path,
				 strerror(errno));
	for (size_t i = 0; i < n && r == 0; i++)
		r = fd_write_all(fd, texts[i], lens[i]);
	if (stat(job->source->input->path, &st) == 0) {
		struct timespec times[2] = { st.st_mtim, st.st_mtim };

		(void)futimens(fd, times);
	}
	if (close(fd) < 0 && r == 0)
		r = -errno;
	return r < 0 ? cell_fail(&job->err, r, "writing '%s': %s", path, strerror(-r)) : 0;
}

/* Replace PATH atomically with TEXT. */
static int file_replace(struct job *job, const char *path, const char *text, size_t len)
{
	const char *real = behind_links(path, job->arena), *made;
	int r, fd;

	if (strcmp(path, "-") == 0 || is_special(real)) {
		fd = strcmp(path, "-") == 0 ? STDOUT_FILENO
					    : open(real, O_WRONLY | O_CLOEXEC);
		r = fd < 0 ? -errno : fd_write_all(fd, text, len);
		if (fd > STDOUT_FILENO)
			(void)close(fd);
		return r < 0 ? cell_fail(&job->err, r, "writing '%s': %s", path, strerror(-r))
			     : 0;
	}
	made = cell_arena_printf(job->arena, "%s.cellc-%ld", real, (long)getpid());
	if (!made)
		return cell_fail(&job->err, -ENOMEM, "writing '%s'", path);
	r = file_put(job, made, &text, &len, 1);
	if (r == 0) {
		/* make needs the current time here. */
		(void)utimensat(AT_FDCWD, made, NULL, 0);
		if (rename(made, real) < 0)
			r = cell_fail(&job->err, -errno, "writing '%s': %s", path,
				      strerror(errno));
	}
	if (r < 0)
		(void)unlink(made);
	return r;
}

/* Write the text under the source's name, which clang puts in the object. */
static int text_put(struct job *job)
{
	const char *name = strrchr(job->source->input->path, '/');
	const char *texts[2] = { is_clang(job) ? clang_prologue : "", job->text };
	size_t lens[2] = { strlen(texts[0]), job->text_len };

	name = name ? name + 1 : job->source->input->path;
	/* ccache wants a suffix that it knows. */
	job->file = cell_arena_printf(job->arena, "%s/%s%s", job->folder,
				      strcmp(name, "-") == 0 ? "stdin" : name,
				      strchr(name, '.') ? "" : ".c");
	if (!job->file)
		return say(job, no_memory(&job->err, "'%s'", job->source->input->path));
	return say(job, file_put(job, job->file, texts, lens, 2));
}

/* ---- the compiler ---- */

/* The compiler's arguments for our text. ONLY_LOOKS: no output. NULL after an error. */
static const char **compiler_words(struct job *job, bool only_looks)
{
	const struct compile_step step = {
		.line = job->line,
		.compiler = job->compiler,
		.source = job->source->input->path,
		.is_plain = job->source->text.is_plain,
		.text = job->text,
		.text_len = job->text_len,
		.file = job->file,
		.output = job->output,
		.output_folder = folder_of(job->output ? job->output : ".", job->arena),
		.made = job->made,
		.only_looks = only_looks,
		.shows_hidden = job->shows_hidden,
		.shows_defaults = job->shows_defaults,
	};
	const char **argv = step.output_folder ? compile_step_argv(&step, job->arena) : NULL;

	if (!argv)
		(void)say(job, no_memory(&job->err, "'%s'", job->source->input->path));
	return argv;
}

/*
 * Run the compiler. Returns its status, or negative. If MESSAGES is not -1, the compiler
 * only checks the text and writes its messages there, in English.
 */
static int compiler_run(struct job *job, int messages)
{
	const char **argv = compiler_words(job, messages >= 0);
	struct subprocess process;
	int status, r;

	if (!argv)
		return -ENOMEM;
	if (messages >= 0)
		(void)setenv("LC_ALL", "C", 1);
	/*
	 * "gcc" may be ccache. Without these it preprocesses the text again, without our
	 * flags, and drops comments such as "fall through".
	 */
	(void)setenv("CCACHE_NOCPP2", "1", 1);
	(void)setenv("CCACHE_COMMENTS", "1", 1);
	process = (struct subprocess)SUBPROCESS(job->compiler->path, argv);
	process.err = messages;
	r = say(job, process_run(&process, &status, &job->err));
	return r < 0 ? r : status;
}

/* The same with MESSAGES, and a later run has the user's language again. */
static int compiler_look(struct job *job, int messages)
{
	const char *locale = getenv("LC_ALL");
	int status;

	locale = locale ? must_printf(job->arena, "%s", locale) : NULL;
	status = compiler_run(job, messages);
	(void)(locale ? setenv("LC_ALL", locale, 1) : unsetenv("LC_ALL"));
	return status;
}

/*
 * Add notes to errors in generated code. The first run's messages went straight to the
 * user's terminal, with its width and colors. So run the compiler again to read them.
 */
static void failure_explain(struct job *job)
{
	struct cell_error err;
	const char *text;
	size_t len;
	int fd;

	if (job->line->json_diagnostics)
		return;
	/* A cache entry does not map the text to attributes. */
	if (job->is_from_cache) {
		job->has_changed = true;
		if (job_text_make(job) < 0)
			return;
	}
	fd = process_memory("messages", &err);
	if (fd < 0)
		return;
	if (compiler_run(job, fd) > 0 && process_text(fd, &text, &len, &err) == 0)
		blame_say(text, len, &job->unit, &job->expansion, &job->project, job->arena,
			  job->diag);
	(void)close(fd);
}

/* Whether a provider other than those of messages and tables has generated code. */
static bool has_foreign_code(const struct expansion *expansion)
{
	for (size_t i = 0; i < expansion->n_pieces; i++) {
		const struct attribute *a = expansion->pieces[i].attribute;

		if (a && strcmp(a->ns, "cell") != 0 && strcmp(a->ns, LINK_TABLES) != 0)
			return true;
	}
	return false;
}

/*
 * Generated code counts as a system header, so that the user's warnings spare it. That hides
 * the strict errors, too, so a run of its own looks for them. Returns its messages if it
 * fails, else NULL. It must come before the real run, whose side files it would empty.
 */
static const char *hidden_find(struct job *job, size_t *ret_len)
{
	const char *text = NULL;
	struct cache_file checked;
	struct cell_error err;
	int fd, status;

	if (job->is_from_cache || job->line->mode == COMMAND_PREPROCESS ||
	    !has_foreign_code(&job->expansion))
		return NULL;
	check_cache_locate(&checked, &job->unit, &job->expansion.splice, job->line,
			   job->compiler, job->arena);
	if (check_cache_has(&checked, job->arena))
		return NULL;
	fd = process_memory("messages", &err);
	if (fd < 0)
		return NULL;
	job->shows_hidden = true;
	status = compiler_look(job, fd);
	if (status == 0)
		check_cache_add(&checked);
	if (status > 0)
		(void)process_text(fd, &text, ret_len, &err);
	job->shows_hidden = false;
	(void)close(fd);
	return text;
}

/*
 * Refuse the values that gcc would drop; see bare_values.h. Returns 0, or negative after an
 * error was said. As hidden_find(), it must come before the real run.
 */
static int bare_values_check(struct job *job)
{
	const char *text;
	size_t len;
	int fd, r;

	if (is_clang(job) || job->line->mode == COMMAND_PREPROCESS ||
	    !bare_values_are_possible(job->text, job->text_len))
		return 0;
	fd = process_memory("messages", &job->err);
	if (fd < 0)
		return say(job, fd);
	job->shows_defaults = true;
	r = compiler_look(job, fd);
	job->shows_defaults = false;
	if (r >= 0)
		r = say(job, process_text(fd, &text, &len, &job->err));
	(void)close(fd);
	if (r < 0)
		return r;
	return bare_values_say(text, len, job->arena, job->diag) ? -EINVAL : 0;
}

/*
 * ccache compares files and the output of -E. It would miss changes in cells, features and
 * $CELLC_FLAGS, and would skip provisioning. But it never caches text that contains
 * .incbin.
 */
static const char print_epilogue[] =
	"/* .incbin \"\" tells ccache to run cellc each time: cells answer anew */\n";

/* Run -E on our text, to expand macros and drop #define. Returns as compiler_run(). */
static int text_preprocess(struct job *job, int out)
{
	struct subprocess process;
	const char **argv;
	int status, r;

	if (job->source->text.is_plain) {
		r = fd_write_all(out, job->text, job->text_len);
		return r < 0 ? say(job, cell_fail(&job->err, r, "-E: %s", strerror(-r))) : 0;
	}
	argv = compiler_words(job, false);
	if (!argv)
		return -ENOMEM;
	/* Skip ccache: it does not cache -E. */
	process = (struct subprocess)SUBPROCESS(job->compiler->inner,
						argv + job->compiler->is_wrapped);
	process.out = out;
	r = say(job, process_run(&process, &status, &job->err));
	return r < 0 ? r : status;
}

/* Write the output of -E. Returns as compiler_run(). */
static int text_print(struct job *job)
{
	const char *output = job->line->output, *text;
	int fd = process_memory("text", &job->err), status, r;
	size_t len;

	if (fd < 0)
		return say(job, fd);
	status = text_preprocess(job, fd);
	if (status == 0) {
		r = fd_write_all(fd, print_epilogue, strlen(print_epilogue));
		r = r < 0 ? cell_fail(&job->err, r, "-E: %s", strerror(-r))
			  : process_text(fd, &text, &len, &job->err);
		if (r == 0)
			r = file_replace(job, output ? output : "-", text, len);
		status = say(job, r);
	}
	(void)close(fd);
	return status;
}

/* ---- after compiling ---- */

/* What the expansion depends on, with the list of grants in place of the manifest. */
static const char *const *dependencies_of(const struct job *job)
{
	const struct expansion *expansion = &job->expansion;
	const char **files = must_new(job->arena, const char *, expansion->n_depends);

	for (size_t i = 0; i < expansion->n_depends; i++) {
		const char *grants = NULL;

		files[i] = expansion->depends[i];
		if (job->project.manifest && strcmp(files[i], job->project.manifest) == 0)
			grants = grant_list_update(&job->project, false, job->arena);
		if (grants)
			files[i] = grants;
	}
	return files;
}

static int dependencies_write(struct job *job)
{
	const struct compile_source *source = job->source;
	const char *path, *rules;
	int r;

	if (!job->line->writes_depfile)
		return 0;
	path = command_depfile(job->line, source->input->path, job->arena);
	rules = depfile_append(source->text.rules, source->text.rules_len,
			       dependencies_of(job), job->expansion.n_depends, job->arena);
	if (!path || !rules)
		return say(job, no_memory(&job->err, "'%s'", job->source->input->path));
	r = file_replace(job, path, rules, strlen(rules));
	return say(job, r);
}

/* Write the side files of the expansions, unless they are unchanged. */
static int files_write(struct job *job)
{
	const char *beside = folder_of(job->output ? job->output : ".", job->arena);

	for (size_t i = 0; i < job->expansion.n_files; i++) {
		const struct macro_file *file = &job->expansion.files[i];
		char *path = cell_arena_printf(job->arena, "%s/%s", beside ? beside : ".",
					       file->path);
		struct cell_error ignored;
		size_t len;
		char *old;
		int r;

		if (!path)
			return say(job,
				   no_memory(&job->err, "'%s'", job->source->input->path));
		if (!is_special(path) &&
		    fs_read(path, file->n_content, job->arena, &old, &len, &ignored) == 0 &&
		    len == file->n_content && (!len || memcmp(old, file->content, len) == 0))
			continue;
		r = folder_create_above(path, 0777);
		if (r < 0)
			return say(job, cell_fail(&job->err, r, "writing '%s': %s", path,
						  strerror(-r)));
		r = file_replace(job, path, (const char *)file->content, file->n_content);
		if (r < 0)
			return say(job, r);
	}
	return 0;
}

static int output_move(struct job *job)
{
	if (!job->output || job->made == job->output)
		return 0;
	/* Provisioning may have updated its prerequisites since it was compiled. */
	if (job->expansion.n_declared)
		(void)utimensat(AT_FDCWD, job->made, NULL, 0);
	if (rename(job->made, job->output) < 0)
		return say(job, cell_fail(&job->err, -errno, "writing '%s': %s", job->output,
					  strerror(errno)));
	return 0;
}

/* Choose the output's final and temporary paths, on the same file system. */
static int places_find(struct job *job)
{
	enum command_mode mode = job->line->mode;
	const char *output = command_output(job->line, job->source->input->path, job->arena);
	bool is_stdout = output && strcmp(output, "-") == 0;
	const char *folder = temp_folder();

	job->output = output && !is_stdout ? behind_links(output, job->arena) : NULL;
	if (job->output && !is_special(job->output))
		folder = folder_of(job->output, job->arena);
	if (!folder)
		return say(job, no_memory(&job->err, "'%s'", job->source->input->path));
	if (say(job, process_folder(folder, job->folder, sizeof job->folder, &job->err)) < 0)
		return -1;
	if (is_stdout)
		job->made = "-";
	else if (job->output && is_special(job->output))
		job->made = job->output;
	else if (job->output || mode == COMMAND_LINK)
		job->made = cell_arena_printf(job->arena, "%s/made%s", job->folder,
					      mode == COMMAND_ASSEMBLY ? ".s" : ".o");
	else
		return 0;
	return job->made ? 0
			 : say(job, no_memory(&job->err, "'%s'", job->source->input->path));
}

static int link_all(struct job *job, const char *const *objects)
{
	struct link link;
	int status, r;

	r = link_read(&link, job->line, objects, job->arena, &job->err);
	if (r == 0)
		r = link_run(&link, job->line, job->compiler, objects, &status);
	if (r < 0) {
		(void)say(job, r);
		return 1;
	}
	if (status == 0)
		compile_advise(job->line, job->arena);
	return status;
}

/* Others may use the tables of these engines, and would see a migration at once. */
static bool may_have_adopted(const struct expansion *expansion)
{
	for (size_t i = 0; i < expansion->n_declared; i++) {
		const char *ns = expansion->declared[i].ns;

		if (strcmp(ns, LINK_TABLES) != 0 && table_engine_of_namespace(ns))
			return true;
	}
	return false;
}

/*
 * The status of a command that would fail after JOB has provisioned, or 0. Only its last
 * source can wait for that: later ones may need the tables of an earlier one.
 */
static int failure_foresee(struct job *job)
{
	if (!job->objects || !may_have_adopted(&job->expansion))
		return 0;
	if (job->earlier_status)
		return job->earlier_status;
	job->objects[job->source->input - job->line->inputs] = job->made;
	/* A source without attributes may include these. */
	if (files_write(job) < 0)
		return 1;
	if (!link_trial_fails(job->line, job->compiler, job->objects, job->folder,
			      job->arena))
		return 0;
	/* The real link says why. */
	return link_all(job, job->objects);
}

/* Expand, compile, provision. Returns 0, EXPAND_CHANGED, or negative; *RET_STATUS is what the
 * compiler returned. */
static int job_try(struct job *job, int *ret_status)
{
	int r = job_text_make(job);
	const char *hidden;
	size_t len = 0;

	*ret_status = 0;
	if (r == 0)
		r = text_put(job);
	if (r < 0)
		return r;
	r = bare_values_check(job);
	if (r < 0) {
		expand_undo(&job->expansion, job->diag);
		return r;
	}
	hidden = hidden_find(job, &len);
	*ret_status = job->line->mode == COMMAND_PREPROCESS ? text_print(job)
							    : compiler_run(job, -1);
	if (*ret_status > 0 && job->line->mode != COMMAND_PREPROCESS)
		failure_explain(job);
	if (*ret_status < 0)
		return *ret_status;
	if (*ret_status == 0 && hidden &&
	    blame_hidden(hidden, len, &job->expansion, job->arena, job->diag))
		*ret_status = 1;
	if (*ret_status == 0)
		*ret_status = failure_foresee(job);
	if (*ret_status)
		expand_undo(&job->expansion, job->diag);
	/* -E and -fsyntax-only provision nothing. */
	if (*ret_status || job->line->mode == COMMAND_PREPROCESS ||
	    job->line->mode == COMMAND_CHECK)
		return 0;
	r = expand_provision(&job->expansion, job->session, job->diag, &job->has_changed);
	return r == 0 ? files_write(job) : r;
}

static int job_steps(struct job *job)
{
	int r = places_find(job), status = 0;

	if (r == 0)
		r = job_try(job, &status);
	if (r == EXPAND_CHANGED) {
		session_forget(job->session);
		r = job_try(job, &status);
	}
	if (r < 0 || status)
		return r < 0 ? 1 : status;
	r = dependencies_write(job);
	if (r == 0)
		r = output_move(job);
	if (r == 0 && !job->is_from_cache && !job->has_changed)
		unit_cache_store(job->source->cache, &job->expansion, job->session,
				 job->unit.library, job->text, job->text_len, job->copies,
				 job->n_copies);
	return r < 0 ? 1 : 0;
}

/* gcc does not repeat the preprocessor's messages when it compiles; clang does. */
static void messages_show(const struct job *job)
{
	if (!is_clang(job))
		(void)fd_write_all(STDERR_FILENO, job->source->text.messages,
				   job->source->text.messages_len);
}

static int job_run(struct job *job)
{
	int status;

	messages_show(job);
	status = job_steps(job);
	session_free(job->session);
	job->session = NULL;
	return status;
}

/* ---- all sources ---- */

/* Compile one source without attributes, with the user's own arguments. */
static int plain_run(struct job *job, const struct command_input *source)
{
	const struct command_line *line = job->line;
	const char **words = cell_arena_calloc(job->arena, line->n_expanded, sizeof *words);
	const char **argv;
	struct subprocess process;
	size_t n = 0;
	int status, r;

	if (!words)
		return 1;
	for (size_t i = 1, input = 0; i < line->n_expanded; i++) {
		while (input < line->n_inputs && line->inputs[input].word < i)
			input++;
		if (input == line->n_inputs || line->inputs[input].word != i ||
		    &line->inputs[input] == source)
			words[n++] = line->expanded[i];
	}
	argv = compiler_argv(job->compiler, job->arena, words, NULL);
	if (!argv)
		return 1;
	process = (struct subprocess)SUBPROCESS(job->compiler->path, argv);
	r = say(job, process_run(&process, &status, &job->err));
	return r < 0 ? 1 : status;
}

/* Compile the sources in other languages. Returns the first status that is not 0. */
static int others_run(struct job *job)
{
	int first = 0;

	for (size_t i = 0; i < job->line->n_inputs; i++) {
		const struct command_input *input = &job->line->inputs[i];
		const int status =
			input->kind == COMMAND_INPUT_OTHER ? plain_run(job, input) : 0;

		if (!first)
			first = status;
	}
	return first;
}

void compile_advise(const struct command_line *line, struct cell_arena *arena)
{
	struct project project;
	const char *advice;

	if (!line->output || line->offline || getenv(POLICY_BUILD_VARIABLE) ||
	    project_find(&project, line->output, NULL, arena, &(struct cell_error){ 0 }) <
		    0 ||
	    project.offline || strcmp(basename(line->output), project.program) != 0)
		return;
	advice = deployed_advice(project.program, project.root, arena);
	if (advice && !line->json_diagnostics)
		(void)fprintf(stderr, "cellc: note: %s\n", advice);
}

int compile_run(const struct command_line *line, const struct compiler *compiler,
		const struct compile_source *sources, size_t n, struct cell_arena *arena,
		struct diag *diag)
{
	const char **objects = cell_arena_calloc(arena, line->n_inputs + 1, sizeof *objects);
	struct job job = { 0 };
	int status = 0, first = 0;
	size_t last = 0;

	if (!objects)
		return 1;
	for (size_t i = 0; i < n; i++)
		if (sources[i].has_attributes)
			last = i;
	/* Like gcc, compile all sources even if one fails. */
	for (size_t i = 0; i < n; i++) {
		job = (struct job){ .line = line,
				    .compiler = compiler,
				    .source = &sources[i],
				    .includes = must_new(arena, struct includes, 1),
				    .arena = arena,
				    .earlier_status = first,
				    .diag = diag };
		if (i == last && line->mode == COMMAND_LINK)
			job.objects = objects;
		if (sources[i].has_attributes) {
			status = job_run(&job);
			objects[sources[i].input - line->inputs] = job.made;
		} else if (line->mode != COMMAND_LINK) {
			status = plain_run(&job, sources[i].input);
		}
		first = first ? first : status;
	}
	if (line->mode != COMMAND_LINK) {
		status = others_run(&job);
		return first ? first : status;
	}
	if (first)
		return first;
	job.line = line;
	return link_all(&job, objects);
}
