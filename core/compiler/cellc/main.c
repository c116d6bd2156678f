/*
 * cellc is a wrapper around the real compiler. It looks for cell attributes in each source.
 * If there are none, it execs the compiler with the user's arguments. Otherwise
 * compile_run() takes over.
 */
#include "cache/plain_cache.h"
#include "cmdline/project.h"
#include "compile.h"
#include "expand/grant_list.h"
#include "expand/providers.h"
#include "expand/remote_watch.h"
#include "output/compdb.h"
#include "output/ide_files.h"
#include "output/link.h"
#include "output/with_cell.h"
#include "source/clang_jobs.h"
#include "source/unexpanded.h"
#include "util/fs.h"
#include "util/process.h"
#include "util/writer.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct driver {
	struct cell_arena arena;
	struct command_line line;
	struct compiler compiler;
	const char *home; /* of the caches; NULL = they are off */
	struct diag *diag;
	struct compile_source *sources;
	size_t n_sources;
	const char *ide; /* LIST of `cellc --ide LIST`, or NULL */
	int in;          /* a copy of standard input, if a source is read from it; else -1 */
	struct cell_error err;
};

static const char help[] =
	"cellc: compile C whose attributes are answered by cells\n"
	"\n"
	"  make CC=cellc             build any C project\n"
	"  cellc -O2 -c bank.c       like gcc, but expand attributes such as [[db::table]]\n"
	"  cellc -E bank.c           print the expanded text\n"
	"  cellc --makefile          print the path of the rules that a Makefile includes\n"
	"\n"
	"A file without such attributes goes to the real compiler unchanged.\n"
	"\n"
	"Extra options, from the command line or $CELLC_FLAGS:\n"
	"  --locked             fail if an expansion differs from the lock in .cell; write nothing\n"
	"  --offline            ask no cell; use the answers in .cell\n"
	"  --frozen             both\n"
	"  --fresh              ignore stored answers and ask the cells again\n"
	"  --strict             fail if an optional part of an expansion is missing\n"
	"  --fix                add the cells that the code calls to the manifest's [uses]\n"
	"  --features NAME=off  leave out the attributes of a namespace\n"
	"  --with-cell          add Cell's headers and libraries, for CMake and Meson\n"
	"  --cellc-verbose      print each step on standard error\n"
	"\n"
	"The compiler is $CELLC_CC, else the one in .cell/project, else gcc.\n"
	"For its options, see gcc --help. For more, see cellc(1).\n";

static int fail(const struct cell_error *err)
{
	(void)fprintf(stderr, "cellc: error: %s\n", err->text);
	return err->code == CELL_INVALID_ARGUMENT ? 2 : 1;
}

static void tell(const struct driver *driver, const char *what, const char *why)
{
	if (driver->line.verbose)
		(void)fprintf(stderr, "cellc: %s: %s\n", what, why);
}

/* An @file, for command_parse(). */
static int on_read(void *, const char *path, struct cell_arena *arena, const char **ret_text,
		   size_t *ret_len)
{
	char *text;
	int r = fs_read(path, SIZE_MAX, arena, &text, ret_len, NULL);

	if (r < 0)
		return r;
	*ret_text = text;
	return 0;
}

/* ---- passing to the compiler ---- */

/* Exec the compiler, with MORE as its last word. Returns an exit status if that fails. */
static int become(struct driver *driver, const char *more)
{
	const char **argv = compiler_argv(&driver->compiler, &driver->arena,
					  (const char *const *)driver->line.argv + 1,
					  (const char *const[]){ more, NULL }, NULL);

	if (!argv)
		return 1;
	/* Give the compiler our copy of standard input. */
	if (driver->in >= 0 &&
	    (lseek(driver->in, 0, SEEK_SET) < 0 || dup2(driver->in, STDIN_FILENO) < 0))
		return 1;
	(void)process_exec(driver->compiler.path, argv, &driver->err);
	return fail(&driver->err);
}

/* There is nothing to expand, but the objects to link may have ELF notes. */
static int pass(struct driver *driver, const char *why)
{
	struct link link;
	int status, r;

	tell(driver, "passed to the compiler", why);
	if (driver->line.mode != COMMAND_LINK)
		return become(driver, NULL);
	r = link_read(&link, &driver->line, NULL, &driver->arena, &driver->err);
	if (r == 0 && link_is_plain(&link))
		return become(driver, link.mark);
	if (r == 0)
		r = link_run(&link, &driver->line, &driver->compiler, NULL, &status);
	if (r == CELL_FAILED_PRECONDITION)
		(void)fprintf(stderr,
			      "cellc: error: %s\n"
			      "cellc: note: compile both with cellc, from one .cell and with "
			      "the same --features\n",
			      driver->err.text);
	else if (r < 0)
		return fail(&driver->err);
	if (r == 0 && status == 0)
		compile_advise(&driver->line, &driver->arena);
	process_end(r < 0 ? 1 : status);
}

/* ---- looking ---- */

/* Copy standard input: it is needed up to three times. */
static int input_copy(struct driver *driver)
{
	char buffer[65536];
	ssize_t n;
	int r = 0;

	driver->in = process_memory("stdin", &driver->err);
	if (driver->in < 0)
		return driver->in;
	while (r == 0 && (n = read(STDIN_FILENO, buffer, sizeof buffer)) != 0) {
		if (n < 0 && errno == EINTR)
			continue;
		r = n < 0 ? -errno : fd_write_all(driver->in, buffer, (size_t)n);
	}
	return r < 0 ? cell_fail(&driver->err, r, "reading standard input: %s", strerror(-r))
		     : 0;
}

/* Whether to color messages, by gcc's rules. */
static bool is_colored(const struct command_line *line)
{
	const char *colors = getenv("GCC_COLORS"), *term = getenv("TERM");

	if (line->color_is_set)
		return line->color;
	return isatty(STDERR_FILENO) && term && strcmp(term, "dumb") != 0 &&
	       (!colors || *colors);
}

static void diag_open(struct driver *driver)
{
	struct diag_options options = {
		.color = is_colored(&driver->line),
		.as_json = driver->line.json_diagnostics,
		.as_sarif = driver->line.sarif_diagnostics,
		.warnings_are_errors = driver->line.warnings_are_errors,
		.no_warnings = driver->line.no_warnings,
	};

	if (!driver->diag)
		driver->diag = diag_new(&options, STDERR_FILENO);
}

/* Returns an exit status. */
static int diag_close(struct driver *driver)
{
	bool has_errors = driver->diag && diag_errors(driver->diag);

	diag_free(cell_steal(&driver->diag));
	return has_errors;
}

/* Refuse the attributes that get their brackets from a macro. Returns as source_look(). */
static int strays_check(struct driver *driver, const struct compile_source *source)
{
	struct preprocessed plain = { .text = "" };
	int r = preprocess_source(&plain, &driver->line, &driver->compiler, source->input,
				  driver->in, true, &driver->arena, &driver->err);

	/* The compilation reports what cannot be preprocessed. */
	if (r < 0)
		return r;
	unexpanded_check_macros(plain.text, plain.len, source->input->path, &source->scan, driver->diag);
	return diag_errors(driver->diag) ? -EINVAL : 0;
}

/*
 * Preprocess a source and look for attributes. Returns 0, PREPROCESS_REFUSED if the
 * compiler rejects it, -EINVAL after reporting errors, or -errno.
 */
static int source_look(struct driver *driver, const struct command_input *input,
		       struct compile_source *source)
{
	bool is_stdin = strcmp(input->path, "-") == 0;
	struct unit_cache *cache;
	int r = 0;

	source->input = input;
	if (is_stdin && driver->in < 0)
		r = input_copy(driver);
	source->stdin_fd = driver->in;
	if (r == 0)
		r = preprocess_source(&source->text, &driver->line, &driver->compiler, input,
				      driver->in, false, &driver->arena, &driver->err);
	if (r != 0)
		return r;
	if (!scan_may_find(source->text.text, source->text.len))
		return 0;
	diag_open(driver);
	cache = cell_arena_calloc(&driver->arena, 1, sizeof *cache);
	if (!cache)
		return cell_fail(&driver->err, -ENOMEM, "reading '%s'", input->path);
	unit_cache_init(cache, &driver->line, &driver->compiler, input, &source->text,
			driver->home, &driver->arena, driver->diag);
	source->cache = cache;
	/* `cell ide` needs the declarations, which the cache does not have. */
	source->has_attributes = !driver->ide && unit_cache_lookup(cache);
	if (source->has_attributes) {
		tell(driver, input->path, "expansion found in the cache");
		return 0;
	}
	unit_cache_capture(cache, true);
	r = scan_text(&source->scan, source->text.text, source->text.len,
		      is_stdin ? "<stdin>" : input->path, &driver->arena, driver->diag);
	unit_cache_capture(cache, false);
	source->has_attributes = source->scan.n_attributes > 0;
	if (r == 0 && source->scan.n_strays > 0)
		return strays_check(driver, source);
	return r;
}

/* source_look() for all sources. *RET_ANY: at least one has attributes. */
static int sources_look(struct driver *driver, bool *ret_any)
{
	const struct command_line *line = &driver->line;
	int r = 0;

	*ret_any = false;
	driver->sources =
		cell_arena_calloc(&driver->arena, line->n_sources, sizeof *driver->sources);
	if (!driver->sources)
		return cell_fail(&driver->err, -ENOMEM, "reading the sources");
	for (size_t i = 0; i < line->n_inputs && r == 0; i++) {
		struct compile_source *source = &driver->sources[driver->n_sources];

		if (line->inputs[i].kind != COMMAND_INPUT_C)
			continue;
		r = source_look(driver, &line->inputs[i], source);
		if (r == 0 && source->has_attributes && line->with_cell)
			r = with_cell_check_source(line->inputs[i].path, &driver->arena,
						   &driver->err);
		*ret_any |= source->has_attributes;
		driver->n_sources++;
	}
	return r;
}

static bool is_preprocessed(const struct driver *driver, const struct command_input *input)
{
	if (driver->line.is_preprocessed)
		return true;
	if (input->language)
		return strstr(input->language, "cpp-output") != NULL;
	return len_before(input->path, ".i") || len_before(input->path, ".ii");
}

static bool is_cxx(const struct driver *driver, const struct command_input *input)
{
	if (input->kind == COMMAND_INPUT_C)
		return driver->compiler.is_cxx;
	if (input->language)
		return starts_with(input->language, "c++");
	return command_is_cxx_file(input->path);
}

static void checked_mark_add(struct driver *driver)
{
	static const char *const of_gcc[] = { "-frecord-gcc-switches",
					      "-fno-builtin-" CXX_CHECKED_MARK, NULL };
	static const char *const of_clang[] = { "-Xclang", "-record-command-line", "-Xclang",
						CXX_CHECKED_MARK, NULL };
	const char *const *word = driver->compiler.kind == COMPILER_CLANG ? of_clang : of_gcc;
	struct command_line *line = &driver->line;
	const size_t room = sizeof of_clang / sizeof *of_clang;
	char **argv, **expanded;

	if (strstr(line->argv[line->argc - 1], CXX_CHECKED_MARK))
		return;
	argv = must_new(&driver->arena, char *, line->argc + room);
	expanded = must_new(&driver->arena, char *, line->n_expanded + room);
	memcpy(argv, line->argv, line->argc * sizeof *argv);
	memcpy(expanded, line->expanded, line->n_expanded * sizeof *expanded);
	for (; *word; word++) {
		argv[line->argc++] = (char *)*word;
		expanded[line->n_expanded++] = (char *)*word;
	}
	line->argv = argv;
	line->expanded = expanded;
}

/* Check INPUT if it goes to the compiler unexpanded. Returns 0 or -errno. */
static int input_check(struct driver *driver, const struct command_input *input)
{
	bool is_stdin = strcmp(input->path, "-") == 0, is_final = is_preprocessed(driver, input);
	struct preprocessed source = { .text = "" };
	int r = 0;

	if (!is_final && !is_cxx(driver, input))
		return 0;
	if (is_stdin && driver->in < 0)
		r = input_copy(driver);
	if (r < 0)
		return r;
	if (driver->compiler.kind == COMPILER_CLANG)
		clang_jobs_stop(&driver->arena);
	if (!is_final)
		checked_mark_add(driver);
	/* The compiler reports a file that it cannot read or preprocess. */
	if (!is_final)
		r = preprocess_source(&source, &driver->line, &driver->compiler, input,
				      driver->in, true, &driver->arena, &driver->err);
	else if (is_stdin)
		r = process_text(driver->in, &source.text, &source.len, &driver->err);
	else
		(void)on_read(NULL, input->path, &driver->arena, &source.text, &source.len);
	if (r < 0)
		return r;
	diag_open(driver);
	unexpanded_check(source.text, source.len, is_stdin ? "<stdin>" : input->path, is_final ? UNEXPANDED_PREPROCESSED : UNEXPANDED_CXX, driver->diag);
	return 0;
}

/* The objects of a link may come from a C++ compiler, which cellc does not wrap. */
static void project_check(struct driver *driver)
{
	struct project project;

	diag_open(driver);
	clang_jobs_check(&driver->arena, driver->diag);
	if (diag_errors(driver->diag))
		return;
	if (project_find(&project, "-", NULL, &driver->arena, &(struct cell_error){ 0 }) < 0 ||
	    (!project.settings && !project.manifest))
		return;
	unexpanded_check_folder(project.root, driver->diag);
}

/* Fail if the compiler would drop a guard or a wrapper. Returns an exit status. */
static int unexpanded_refuse(struct driver *driver)
{
	const struct command_line *line = &driver->line;

	for (size_t i = 0; i < line->n_inputs; i++) {
		const struct command_input *input = &line->inputs[i];

		if (input->kind != COMMAND_INPUT_C && input->kind != COMMAND_INPUT_OTHER)
			continue;
		if (input_check(driver, input) < 0)
			return fail(&driver->err);
	}
	if (line->mode == COMMAND_LINK && (!driver->diag || !diag_errors(driver->diag)))
		project_check(driver);
	return diag_close(driver);
}

/* Write the files for `cell ide`, and compile nothing. */
static int ide(struct driver *driver, bool is_readable)
{
	int r = is_readable ? ide_files_write(driver->ide, &driver->line, &driver->compiler,
					      driver->sources, driver->n_sources,
					      &driver->arena, driver->diag)
			    : -EINVAL;

	diag_free(driver->diag);
	return r < 0;
}

/* Returns the reason if the sources need no preprocessing to be passed on, else NULL. */
static const char *plain_prove(struct driver *driver)
{
	const struct survey_path *paths;
	struct plain_cache cache;

	plain_cache_init(&cache, driver->home, &driver->line, &driver->compiler,
			 &driver->arena);
	if (plain_cache_lookup(&cache))
		return "no cell attributes (cached)";
	if (!survey_is_plain(&driver->line, &driver->compiler, driver->home, &driver->arena,
			     &paths))
		return NULL;
	plain_cache_store(&cache, paths);
	return "no cell attributes";
}

static int look(struct driver *driver)
{
	const char *why;
	bool any;
	int r, status;

	driver->home = cache_home(&driver->arena);
	why = driver->ide ? NULL : plain_prove(driver);
	if (why)
		return pass(driver, why);
	r = sources_look(driver, &any);
	if (driver->ide)
		return ide(driver, r == 0);
	if (r == PREPROCESS_REFUSED) {
		/* The compiler says why. It must not first call our attributes ignored. */
		tell(driver, "passed to the compiler", "preprocessing failed");
		return become(driver, "-Wno-attributes");
	}
	if (r == 0 && !any)
		return pass(driver, "no cell attributes after preprocessing");
	if (r < 0 && (!driver->diag || !diag_errors(driver->diag)))
		return fail(&driver->err);
	status = r < 0 ? 1
		       : compile_run(&driver->line, &driver->compiler, driver->sources,
				     driver->n_sources, &driver->arena, driver->diag);
	diag_free(driver->diag);
	process_end(status);
}

/* ---- main ---- */

/* $CELLC_CC, else what the settings of the first source's project say, else gcc. */
static int compiler_choose(struct driver *driver)
{
	const char *words = getenv("CELLC_CC"), *near = "-";
	int r = 0;

	if (!words || !*words) {
		for (size_t i = driver->line.n_inputs; i > 0; i--)
			if (driver->line.inputs[i - 1].kind == COMMAND_INPUT_C)
				near = driver->line.inputs[i - 1].path;
		r = project_compiler(&words, near, &driver->arena, &driver->err);
	}
	if (r < 0)
		return r;
	return compiler_find(&driver->compiler, words && *words ? words : "gcc",
			     &driver->arena, &driver->err);
}

/* cellc --trust NS CELL KEY: what `cell macro trust` runs. */
static int trust(struct driver *driver, const char *ns, const char *cell, const char *key)
{
	struct project project;

	if (project_find(&project, "-", NULL, &driver->arena, &driver->err) < 0 ||
	    provider_trust(&project, ns, cell, key, &driver->err) < 0)
		return fail(&driver->err);
	return 0;
}

static int makefile_print(void)
{
	char *path = program_beside("../share/cell/cell.mk");
	int status;

	if (!path) {
		(void)fprintf(stderr, "cellc: error: %s/../share/cell/cell.mk is missing\n",
			      program_folder());
		return 1;
	}
	if (strpbrk(path, " \t\n")) {
		(void)fprintf(stderr,
			      "cellc: error: make cannot use a path with a space; move or "
			      "install Cell elsewhere: %s\n",
			      path);
		free(path);
		return 1;
	}
	status = puts(path) < 0 || fflush(stdout) != 0;
	free(path);
	return status;
}

/* cellc --prepare: what cell.mk runs before make looks at times. */
static int prepare(struct driver *driver, char **argv)
{
	struct project project;

	/* The compilation reports a mistake in the settings. */
	if (command_parse(&driver->line, 1, argv, getenv("CELLC_FLAGS"), on_read, NULL,
			  &driver->arena, &driver->err) < 0 ||
	    project_for_command(&project, &driver->line, "-", &driver->arena, &driver->err) < 0)
		return 0;
	(void)grant_list_update(&project, false, &driver->arena);
	remote_watch(&project, &driver->arena);
	return 0;
}

/* cellc --check-cxx FOLDER: what `cell build` runs before make. */
static int folder_check(struct driver *driver, const char *folder)
{
	cell_cleanup(fd_close) int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0) {
		(void)path_fail(&driver->err, -errno, "read", folder);
		return fail(&driver->err);
	}
	diag_open(driver);
	unexpanded_check_folder(folder, driver->diag);
	return diag_close(driver);
}

/* cellc --check-cxx -: what cxx-check.sh runs. */
static int text_check(struct driver *driver)
{
	const char *text;
	size_t len;

	if (input_copy(driver) < 0 || process_text(driver->in, &text, &len, &driver->err) < 0)
		return fail(&driver->err);
	diag_open(driver);
	unexpanded_check(text, len, "<stdin>", UNEXPANDED_CXX, driver->diag);
	return diag_close(driver);
}

/* cellc --check-clang: for a build that links without cellc. */
static int records_check(struct driver *driver)
{
	diag_open(driver);
	clang_jobs_check(&driver->arena, driver->diag);
	return diag_close(driver);
}

/* $CELLC_COMPDB records every source, with or without attributes. */
static void commands_record(struct driver *driver)
{
	const char *folder = getenv("CELLC_COMPDB");

	for (size_t i = 0; folder && *folder && i < driver->line.n_inputs; i++)
		if (driver->line.inputs[i].kind == COMMAND_INPUT_C)
			compdb_record(&driver->line, &driver->compiler,
				      &driver->line.inputs[i], folder, &driver->arena);
}

int main(int argc, char **argv)
{
	struct driver driver = { .in = -1 };

	if (argc == 2 && strcmp(argv[1], "--help") == 0)
		return fputs(help, stdout) < 0 || fflush(stdout) != 0;
	if (argc == 2 && strcmp(argv[1], "--makefile") == 0)
		return makefile_print();
	cell_arena_init(&driver.arena, 0);
	if (argc == 2 && strcmp(argv[1], "--prepare") == 0)
		return prepare(&driver, argv);
	if (argc == 3 && strcmp(argv[1], "--check-cxx") == 0)
		return strcmp(argv[2], "-") == 0 ? text_check(&driver) : folder_check(&driver, argv[2]);
	if (argc == 2 && strcmp(argv[1], "--clang-options") == 0)
		return puts(clang_jobs_options(&driver.arena)) < 0;
	if (argc == 2 && strcmp(argv[1], "--check-clang") == 0)
		return records_check(&driver);
	if (argc == 5 && strcmp(argv[1], "--trust") == 0)
		return trust(&driver, argv[2], argv[3], argv[4]);
	if (argc > 3 && strcmp(argv[1], "--ide") == 0) {
		driver.ide = argv[2];
		argv += 2;
		argc -= 2;
	}
	if (command_parse(&driver.line, argc, argv, getenv("CELLC_FLAGS"), on_read, NULL,
			  &driver.arena, &driver.err) < 0 ||
	    compiler_choose(&driver) < 0)
		return fail(&driver.err);
	if (driver.line.with_cell &&
	    with_cell_extend(&driver.line, &driver.compiler, &driver.arena, &driver.err) < 0)
		return fail(&driver.err);
	if (!driver.ide)
		commands_record(&driver);
	if (!driver.ide && unexpanded_refuse(&driver) != 0)
		return 1;
	if (driver.line.mode == COMMAND_PASS)
		return pass(&driver, driver.line.why_pass);
	if (driver.line.n_sources == 0)
		return pass(&driver, "there is no C source");
	if (driver.compiler.is_cxx)
		return pass(&driver, "the compiler takes C for C++");
	return look(&driver);
}
