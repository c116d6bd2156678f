#include "clang_jobs.h"

#include "../util/fs.h"
#include "../util/process.h"
#include "../util/writer.h"
#include "lex.h"
#include "unexpanded.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/fnv.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <cell/internal/xdg.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define RECORDS ".cell/state/clang"
#define OPTION  "-gen-cdb-fragment-path"

struct job {
	const char *folder, *source;
	const char **argv;
	size_t argc;
};

/* The records outlast a build, so /tmp is only for a user without a home. */
static const char *cache_choose(struct cell_arena *arena)
{
	const char *cache = xdg_base(must_new(arena, char, PATH_MAX), XDG_CACHE);
	struct stat status;

	if (!cache || strchr(cache, ' '))
		return "/tmp";
	/* Under sudo, HOME may be another user's. */
	if (stat(getenv("HOME") ?: cache, &status) < 0 || status.st_uid != geteuid())
		return "/tmp";
	(void)mkdir(cache, 0700);
	return access(cache, W_OK) == 0 ? cache : "/tmp";
}

/* The path has no spaces. The check runs what a record says, so no stranger may write one. */
static const char *records_choose(struct cell_arena *arena)
{
	const char *temp = getenv("TMPDIR"), *spare;
	struct stat status;
	char cwd[PATH_MAX];

	if (!getcwd(cwd, sizeof cwd))
		return NULL;
	if (!temp || *temp != '/' || strchr(temp, ' '))
		temp = cache_choose(arena);
	temp = must_printf(arena, "%s/cell-clang-%u", temp, geteuid());
	spare = must_printf(arena, "%s/%" PRIx64, temp, fnv64(FNV64_BASIS, cwd, strlen(cwd)));
	/* clang creates SPARE. From then on it stays in use, so that no record is lost. */
	if (access(spare, F_OK) < 0 && !strchr(cwd, ' ') && access(".cell", F_OK) == 0 &&
	    folder_create_above((char[]){ RECORDS "/x" }, 0777) == 0 &&
	    access(RECORDS "/.", W_OK) == 0)
		return must_printf(arena, "%s/" RECORDS, cwd);
	(void)mkdir(temp, 0700);
	if (lstat(temp, &status) < 0 || status.st_uid != geteuid() ||
	    (status.st_mode & ACCESSPERMS) != S_IRWXU)
		return NULL;
	return spare;
}

/* "#" keeps clang quiet, and "^" puts a word first. */
const char *clang_jobs_options(struct cell_arena *arena)
{
	const char *others = getenv(CLANG_JOBS_VARIABLE) ?: "";
	const char *records = records_choose(arena);

	if (records)
		return must_printf(arena,
				   "#^%s ^" OPTION " ^-Qunused-arguments ^" CXX_CHECKED_MARK
				   " ^-Xclang ^-record-command-line ^-Xclang %s",
				   records, text_after(others, "#") ?: others);
	(void)fputs("cellc: warning: C++ that clang compiles is not checked for guards; "
		    "set TMPDIR to a folder of your own\n",
		    stderr);
	return others;
}

/* NULL if clang does not record. */
static const char *records_find(struct cell_arena *arena)
{
	const char *start = text_after(getenv(CLANG_JOBS_VARIABLE) ?: "", "#^");
	const char *end = start ? strstr(start, " ^" OPTION) : NULL;

	if (!end)
		return NULL;
	return must_printf(arena, "%.*s/", (int)(end - start), start);
}

void clang_jobs_stop(struct cell_arena *arena)
{
	const char *options = getenv(CLANG_JOBS_VARIABLE);

	/* "X" removes an option and its value. */
	if (options && strstr(options, OPTION))
		(void)setenv(CLANG_JOBS_VARIABLE, must_printf(arena, "%s X" OPTION, options),
			     1);
}

/* clang escapes as YAML does, where \xE9 is a character. In C that is \u00E9. */
static const char *escapes_convert(const char *text, struct cell_arena *arena)
{
	char *copy = must_new(arena, char, 2 * strlen(text) + 1), *to = copy;

	for (bool is_escaped = false; *text; text++) {
		if (is_escaped && *text == 'x')
			to = stpcpy(to, "u00");
		else
			*to++ = *text;
		is_escaped = !is_escaped && *text == '\\';
	}
	*to = '\0';
	return copy;
}

/* PATH has one entry of a compilation database. False while clang still writes it. */
static bool job_read(struct job *job, const char *path, struct cell_arena *arena)
{
	const char *key = NULL, *word, *record;
	struct lexer lexer;
	struct token token;
	char *text;
	size_t len;

	if (fs_read_text(path, FS_SOURCE_MAX, arena, &text, &len, NULL) < 0)
		return false;
	record = escapes_convert(text, arena);
	lex_init(&lexer, record, strlen(record), 0);
	while (lex_next(&lexer, &token) != TOKEN_END && !token_is(&token, ']')) {
		if (token.kind != TOKEN_STRING)
			continue;
		if (!lex_decode(&lexer, &token, arena, &word, &len))
			word = lex_text(&lexer, &token, arena);
		if (!key) {
			key = word;
		} else if (strcmp(key, "arguments") == 0) {
			*must_add(arena, job->argv, job->argc) = word;
		} else {
			if (strcmp(key, "directory") == 0)
				job->folder = word;
			if (strcmp(key, "file") == 0)
				job->source = word;
			key = NULL;
		}
	}
	return token_is(&token, ']') && job->folder && job->source;
}

/* With -E and a file, it may be all that ccache has run. */
static bool job_compiles_cxx(const struct job *job)
{
	for (size_t i = 0; i < job->argc; i++)
		if (starts_with(job->argv[i], "-xc++"))
			return strcmp(job->source, "-") != 0 ||
			       !strings_have(job->argv, job->argc, "-E");
	return false;
}

/* configure, CMake and Meson try the compiler on files that they delete. */
static bool job_is_probe(const struct job *job)
{
	return starts_with(job->source, "conftest") || strstr(job->folder, "/CMakeFiles/") ||
	       strstr(job->folder, "/meson-private");
}

static void job_check(struct job *job, struct cell_arena *arena, struct diag *diag)
{
	/* Without __CELLC__, CELL() may expand to nothing. */
	static const char *const last[] = { "-D__CELLC__", "-w", "-E", "-o", "-", NULL };
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	cell_cleanup(fd_close) int out = process_memory("text", NULL);
	struct subprocess clang;
	const char *text;
	size_t len;
	int status;

	for (size_t i = 0; i < sizeof last / sizeof *last; i++)
		*must_add(arena, job->argv, job->argc) = last[i];
	clang = (struct subprocess)SUBPROCESS(NULL, job->argv);
	clang.folder = job->folder;
	clang.in = clang.err = null;
	clang.out = out;
	if (strcmp(job->source, "-") == 0 || starts_with(job->source, "/dev/std") ||
	    out < 0 || subprocess_run(&clang, &status) < 0 || status != 0 ||
	    process_text(out, &text, &len, NULL) < 0) {
		unexpanded_warn_unchecked(job->source);
		return;
	}
	unexpanded_check(text, len, job->source, UNEXPANDED_CXX, diag);
	(void)munmap((void *)text, len);
}

void clang_jobs_check(struct cell_arena *arena, struct diag *diag)
{
	const char *records = records_find(arena), **names;
	size_t n;

	if (!records || folder_list(records, "*.json", arena, &names, &n, NULL) < 0)
		return;
	clang_jobs_stop(arena);
	for (size_t i = 0; i < n; i++) {
		const char *path = must_printf(arena, "%s%s", records, names[i]);
		struct job job = { 0 };

		if (!job_read(&job, path, arena))
			continue;
		if (job_compiles_cxx(&job) && !job_is_probe(&job))
			job_check(&job, arena, diag);
		if (diag_errors(diag)) {
			diag_say(diag, SEVERITY_NOTE, NULL, NULL,
				 "clang has compiled '%s' without it; "
				 "if that rule has changed since, remove %s",
				 job.source, path);
			return;
		}
		(void)unlink(path);
	}
}
