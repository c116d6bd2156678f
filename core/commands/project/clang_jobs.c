#include "clang_jobs.h"

#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define RECORDS  ".cell/state/clang"
#define VARIABLE "CCC_OVERRIDE_OPTIONS"

struct job {
	const char *folder, *source;
	const char **argv; /* preprocesses it */
	size_t argc;
};

/* "#" keeps clang quiet, and "^" puts a word first. A word has no spaces, hence /proc. */
const char *clang_jobs_variable(struct cell_arena *arena)
{
	const char *others = getenv(VARIABLE) ?: "";
	char self[PATH_MAX];

	if (!realpath("/proc/self", self))
		return NULL;
	if (folder_create_above((char[]){ RECORDS "/x" }, 0777) < 0 ||
	    access(RECORDS, W_OK) < 0)
		return NULL;
	return must_printf(arena,
			   VARIABLE "=#^%s/cwd/" RECORDS
				    " ^-gen-cdb-fragment-path ^-Qunused-arguments %s",
			   self, text_after(others, "#") ?: others);
}

/* False unless RECORD, an entry of a compilation database, has compiled C++. */
static bool job_parse(struct job *job, const json_t *record, struct cell_arena *arena)
{
	static const char *const last[] = { "-w", "-E", "-o", "-", NULL };
	bool is_cxx = false;
	json_t *item;
	size_t i;

	job->folder = json_string_value(json_object_get(record, "directory"));
	job->source = json_string_value(json_object_get(record, "file"));
	json_array_foreach(json_object_get(record, "arguments"), i, item) {
		const char *word = json_string_value(item);

		if (!word || strcmp(word, "-E") == 0)
			return false;
		is_cxx |= starts_with(word, "-xc++");
		*must_add(arena, job->argv, job->argc) = word;
	}
	for (i = 0; i < sizeof last / sizeof *last; i++)
		*must_add(arena, job->argv, job->argc) = last[i];
	return is_cxx && job->folder && job->source;
}

/* As are the probes of CMake and configure. */
static bool source_is_gone(const struct job *job)
{
	cell_cleanup(fd_close) int folder = open(job->folder, O_PATH | O_CLOEXEC);

	if (folder < 0)
		return true;
	return strcmp(job->source, "-") != 0 && faccessat(folder, job->source, F_OK, 0) < 0;
}

static bool succeeds(const struct subprocess *program)
{
	int status;

	return subprocess_run(program, &status) == 0 && status == 0;
}

static bool job_passes(const struct job *job)
{
	static const char *const check[] = { "cellc", "--check-cxx", "-", NULL };
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	cell_cleanup(fd_close) int text = memfd_create("text", MFD_CLOEXEC);
	struct subprocess clang = SUBPROCESS(NULL, job->argv);
	struct subprocess cellc = SUBPROCESS(NULL, check);

	clang.folder = job->folder;
	clang.in = clang.err = null;
	clang.out = cellc.in = text;
	if (strcmp(job->source, "-") != 0 && text >= 0 && succeeds(&clang))
		return lseek(text, 0, SEEK_SET) == 0 && succeeds(&cellc);
	(void)fprintf(stderr,
		      "cellc: warning: '%s' is not checked for guards that C++ drops; "
		      "compile it with `CELLC_CC=clang++ cellc`\n",
		      job->source);
	return true;
}

int clang_jobs_check(const char *const *prefix, size_t n, struct cell_arena *arena)
{
	const char **names;
	size_t n_names = 0;

	(void)folder_list(RECORDS, "*.json", arena, &names, &n_names, NULL);
	for (size_t i = 0; i < n_names; i++) {
		const char *path = must_printf(arena, RECORDS "/%s", names[i]);
		/* A comma follows it. */
		json_auto_t *record = json_load_file(path, JSON_DISABLE_EOF_CHECK, NULL);
		struct job job = { 0 };

		for (size_t k = 0; k < n; k++)
			*must_add(arena, job.argv, job.argc) = prefix[k];
		if (job_parse(&job, record, arena) && !source_is_gone(&job) &&
		    !job_passes(&job)) {
			(void)fprintf(
				stderr,
				"cellc: note: clang has compiled '%s', and the program may run already; "
				"if that rule has changed since, remove %s\n",
				job.source, path);
			return 1;
		}
		(void)unlink(path);
	}
	return 0;
}
