#include "sources_make.h"

#include "../../compiler/cellc/cmdline/command.h"
#include "../../compiler/cellc/util/process.h"
#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* make in make in make … */
#define DEPTH_MAX 16

struct reading {
	struct sources *all;
	struct cell_arena *arena;
	const char *folders[DEPTH_MAX]; /* where each make is */
	size_t depth;
};

static bool ends_command(const char *word)
{
	return strcmp(word, ";") == 0 || strcmp(word, "&&") == 0 || strcmp(word, "||") == 0 ||
	       strcmp(word, "|") == 0 || strcmp(word, "&") == 0;
}

/* "make[1]: Entering directory '/home/ada/bank/src'" and "Leaving": whether LINE is one. */
static bool take_folder(struct reading *r, const char *line)
{
	const char *open = strchr(line, '\'');
	bool enters = strstr(line, ": Entering directory '");

	if (strncmp(line, "make", 4) != 0 || !open ||
	    (!enters && !strstr(line, ": Leaving directory '")))
		return false;
	if (!enters)
		r->depth -= r->depth > 0;
	else if (r->depth < DEPTH_MAX)
		r->folders[r->depth++] =
			must_printf(r->arena, "%.*s", (int)strcspn(open + 1, "'"), open + 1);
	return true;
}

static void take_line(struct reading *r, const char *line)
{
	const char *folder = r->depth ? r->folders[r->depth - 1] : ".";
	struct cell_error err;
	char **words;
	size_t n;

	if (take_folder(r, line) || !strstr(line, "cellc") ||
	    command_split(line, strlen(line), r->arena, &words, &n, &err) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		size_t from = i;

		while (i < n && !ends_command(words[i]))
			i++;
		if (i == from + 2 && strcmp(words[from], "cd") == 0)
			folder = *words[from + 1] == '/'
					 ? words[from + 1]
					 : must_printf(r->arena, "%s/%s", folder,
						       words[from + 1]);
		/* The compiler may have ccache or an assignment before it. */
		while (from < i && strcmp(base_name(words[from]), "cellc") != 0)
			from++;
		if (from < i)
			sources_take(r->all, folder, words + from, i - from, r->arena);
	}
}

void sources_from_make(struct sources *all, const struct project *project,
		       struct cell_arena *arena)
{
	/* As offline, so that the project asks for no cell to run first. */
	const char *const words[] = {
		"env",  "-C",    project->root, "LC_ALL=C", "CELLC_FLAGS=--offline",
		"make", "-nBkw", "CC=cellc",    NULL
	};
	struct subprocess process = SUBPROCESS("/usr/bin/env", words);
	struct reading r = { .all = all, .arena = arena };
	struct cell_error err;
	const char *text = "";
	size_t len = 0;
	int status;

	process.out = process_memory("commands", &err);
	process.err = open("/dev/null", O_WRONLY | O_CLOEXEC);
	if (process.out >= 0 && process.err >= 0 &&
	    process_run(&process, &status, &err) == 0 &&
	    process_text(process.out, &text, &len, &err) == 0) {
		char *copy = must(cell_arena_strndup(arena, text, len)), *end;

		for (char *at = copy; *at; at = end) {
			end = strchrnul(at, '\n');
			while (*end && end > at && end[-1] == '\\') {
				end[-1] = *end = ' ';
				end = strchrnul(end, '\n');
			}
			if (*end)
				*end++ = '\0';
			take_line(&r, at);
		}
	}
	(void)close(process.out);
	(void)close(process.err);
}
