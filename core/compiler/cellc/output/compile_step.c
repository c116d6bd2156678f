#include "compile_step.h"

#include "../util/writer.h"
#include "elf_note.h"

#include <stdlib.h>
#include <string.h>

/* A missing expansion causes these mistakes, and C only warns about them. */
static const char *const strict_words[] = { "-Werror=implicit-function-declaration",
					    "-Werror=int-conversion",
					    "-Werror=incompatible-pointer-types", NULL };

struct words {
	const struct compile_step *step;
	struct cell_arena *arena;
	const char *list[32];
	size_t n;
};

static void add(struct words *words, const char *word)
{
	words->list[words->n++] = word;
}

/* The suffix of PATH, with its dot, or "". */
static const char *suffix_of(const char *path)
{
	const char *slash = strrchr(path, '/'), *dot = strrchr(slash ? slash : path, '.');

	return dot ? dot : "";
}

static bool has(const struct compile_step *step, const char *word)
{
	return memmem(step->text, step->text_len, word, strlen(word)) != NULL;
}

/* The last of the user's OPTION=FROM=TO that fits SOURCE; NULL if none does. */
static const char *map_find(const struct words *words, const char *option, const char *source)
{
	size_t len = strlen(option);
	const char *found = NULL;

	for (const char **word = words->step->line->compile; *word; word++) {
		const char *from = *word + len, *to;

		if (strncmp(*word, option, len) != 0)
			continue;
		to = strrchr(from, '=');
		if (to && strncmp(source, from, (size_t)(to - from)) == 0)
			found = from;
	}
	return found;
}

/*
 * gcc takes __BASE_FILE__ from the file that it reads and ignores line markers. Map that
 * file to the source, after the user's own maps. gcc tries -ffile-prefix-map first.
 */
static void add_base_file(struct words *words)
{
	const struct compile_step *step = words->step;
	const char *source = strcmp(step->source, "-") == 0 ? "" : step->source;
	const char *map, *to = "";

	if (step->is_plain || !has(step, "__BASE_FILE__"))
		return;
	map = map_find(words, "-ffile-prefix-map=", source);
	map = map ? map : map_find(words, "-fmacro-prefix-map=", source);
	if (map) {
		to = strrchr(map, '=') + 1;
		source += to - 1 - map;
	}
	add(words, cell_arena_printf(words->arena, "-ffile-prefix-map=%s=%s%s", step->file,
				     to, source));
}

/*
 * With -flto, our ELF notes would appear only at link time, which is too late. gcc can
 * write a fat object. clang can only from version 17 and with lld, so it compiles without
 * LTO.
 */
static void add_lto(struct words *words)
{
	const struct compile_step *step = words->step;

	if (step->line->optimizes_links &&
	    (step->line->with_cell || has(step, ELF_NOTE_SECTION)))
		add(words, step->compiler->kind == COMPILER_CLANG ? "-fno-lto"
								  : "-ffat-lto-objects");
}

static void add_gcc(struct words *words)
{
	const struct compile_step *step = words->step;

	add(words, "-fpreprocessed");
	if (!step->is_plain)
		add(words, "-fdirectives-only");
	add_base_file(words);
	add(words, "-dumpdir");
	add(words, command_dumpdir(step->line, words->arena));
	add(words, "-dumpbase");
	add(words, command_dumpbase(step->line, step->source, words->arena));
	add(words, "-dumpbase-ext");
	add(words, suffix_of(step->source));
}

/* clang names its coverage files after -o, which is our temporary path. */
static void add_clang(struct words *words)
{
	const char *output = words->step->output;
	bool covers = false;
	char *real;

	for (const char **word = words->step->line->compile; *word; word++)
		covers |= strcmp(*word, "--coverage") == 0 ||
			  strcmp(*word, "-ftest-coverage") == 0 ||
			  strcmp(*word, "-fprofile-arcs") == 0;
	if (!covers || !output)
		return;
	real = realpath(words->step->output_folder, NULL);
	if (!real)
		return;
	output = strrchr(output, '/') ? strrchr(output, '/') + 1 : output;
	for (int i = 0; i < 2; i++) {
		add(words, "-Xclang");
		add(words, i ? "-coverage-data-file" : "-coverage-notes-file");
		add(words, "-Xclang");
		add(words,
		    cell_arena_printf(words->arena, "%s/%.*s%s", real,
				      (int)(strlen(output) - strlen(suffix_of(output))),
				      output, i ? ".gcda" : ".gcno"));
	}
	free(real);
}

static const char *mode_word(enum command_mode mode)
{
	switch (mode) {
	case COMMAND_CHECK: return "-fsyntax-only";
	case COMMAND_ASSEMBLY: return "-S";
	case COMMAND_PREPROCESS: return "-E";
	case COMMAND_OBJECT:
	case COMMAND_LINK:
	case COMMAND_PASS: break;
	}
	return "-c";
}

static bool hides_warnings(const char *word)
{
	return strcmp(word, "-w") == 0 || strcmp(word, "--no-warnings") == 0;
}

/* The user's words without those that add warnings, or that change how messages look. */
static const char **warnings_drop(const struct compile_step *step, struct cell_arena *arena)
{
	const char **words = step->line->compile, **kept;
	size_t n = 0;

	while (words[n])
		n++;
	kept = must_new(arena, const char *, n + 1);
	for (n = 0; *words; words++) {
		bool is_warning =
			strncmp(*words, "-W", 2) == 0 && strncmp(*words, "-Wno-", 5) != 0;

		if (strncmp(*words, "-X", 2) == 0 && words[1])
			kept[n++] = *words++;
		else if (is_warning || (step->shows_defaults && hides_warnings(*words)) ||
			 strstr(*words, "-pedantic") == *words ||
			 strstr(*words, "-fdiagnostics-format") == *words)
			continue;
		kept[n++] = *words;
	}
	return kept;
}

const char **compile_step_argv(const struct compile_step *step, struct cell_arena *arena)
{
	bool is_clang = step->compiler->kind == COMPILER_CLANG;
	struct words words = { .step = step, .arena = arena };
	const char *const none[] = { NULL };

	if (is_clang)
		add_clang(&words);
	else
		add_gcc(&words);
	add_lto(&words);
	if (step->shows_hidden)
		add(&words, "-Wsystem-headers");
	add(&words, "-x");
	add(&words, is_clang && step->is_plain ? "cpp-output" : "c");
	add(&words, step->file);
	add(&words, step->only_looks ? "-fsyntax-only" : mode_word(step->line->mode));
	if (step->only_looks) {
		add(&words, "-fno-diagnostics-color");
	} else if (step->made && step->line->mode != COMMAND_PREPROCESS) {
		add(&words, "-o");
		add(&words, step->made);
	}
	for (size_t i = 0; i < words.n; i++)
		if (!words.list[i])
			return NULL;
	/* Ours come first, so that the user's -Wno-… wins. */
	return compiler_argv(step->compiler, arena, strict_words,
			     step->shows_hidden || step->shows_defaults
				     ? warnings_drop(step, arena)
				     : step->line->compile,
			     is_clang && !step->is_plain ? step->line->defines : none,
			     words.list, NULL);
}
