#include "search.h"

#include "../cache/stamp.h"
#include "../cmdline/option.h"
#include "../source/scan.h"
#include "../util/process.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <elf.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* One entry serves all files with the same compiler and -f and -m options. */
static const struct cache_limits limits = { .entries = 8, .bytes = SIZE_MAX, .entry = 65536 };

struct list {
	const char **items;
	size_t n;
};

struct finder {
	struct cell_arena *arena;
	struct list folders, forced;
	struct list options; /* that may change the compiler's answer */
};

static void list_add(struct finder *finder, struct list *list, const char *item)
{
	*must_add(finder->arena, list->items, list->n) = item;
}

/* ---- options ---- */

enum effect {
	EFFECT_UNKNOWN,
	EFFECT_NONE,     /* on the compiler's own folders */
	EFFECT_COMPILER, /* the compiler's answer shows it */
	EFFECT_FORCES,   /* its argument is a header */
};

/* The first that an option begins with decides. */
static const struct {
	const char *begin;
	enum effect effect;
} effects[] = {
	{ "-D", EFFECT_NONE },
	{ "-U", EFFECT_NONE },
	{ "-Wp,", EFFECT_UNKNOWN },
	{ "-W", EFFECT_NONE },
	{ "-I", EFFECT_NONE },
	{ "-O", EFFECT_NONE },
	{ "-gcc", EFFECT_UNKNOWN },
	{ "-g", EFFECT_NONE },
	{ "-std=", EFFECT_NONE },
	{ "-fdebug-prefix-map=", EFFECT_NONE },
	{ "-ffile-prefix-map=", EFFECT_NONE },
	{ "-fmacro-prefix-map=", EFFECT_NONE },
	{ "-frandom-seed=", EFFECT_NONE },
	{ "-finput-charset", EFFECT_UNKNOWN },
	{ "-fmodule", EFFECT_UNKNOWN },
	{ "-fms-compatibility", EFFECT_UNKNOWN },
	{ "-fplugin", EFFECT_UNKNOWN },
	{ "-f", EFFECT_COMPILER },
	{ "-m", EFFECT_COMPILER },
	{ "-iquote", EFFECT_NONE },
	{ "-isystem", EFFECT_NONE },
	{ "-idirafter", EFFECT_NONE },
	{ "-include-pch", EFFECT_UNKNOWN },
	{ "-include", EFFECT_FORCES },
	{ "-imacros", EFFECT_FORCES },
	{ "-isysroot", EFFECT_COMPILER },
	{ "-nostdinc", EFFECT_COMPILER },
	{ "-target", EFFECT_COMPILER },
	{ "--target=", EFFECT_COMPILER },
	{ "--sysroot", EFFECT_COMPILER },
	{ "--coverage", EFFECT_NONE },
	{ "--param", EFFECT_NONE },
	{ "-ansi", EFFECT_NONE },
	{ "-pedantic", EFFECT_NONE },
	{ "-pg", EFFECT_NONE },
	{ "-pipe", EFFECT_NONE },
	{ "-pthread", EFFECT_NONE },
};

static bool begins(const char *text, const char *with)
{
	return text[1] == with[1] && strncmp(text, with, strlen(with)) == 0;
}

/* Whether WORD is like -Wp,-U_FORTIFY_SOURCE,-D_FORTIFY_SOURCE=3. */
static bool only_defines(const char *word)
{
	if (!begins(word, "-Wp,"))
		return false;
	for (; (word = strchr(word, ',')); word++)
		if (word[1] != '-' || (word[2] != 'D' && word[2] != 'U'))
			return false;
	return true;
}

static enum effect effect_of(const char *word)
{
	if (strcmp(word, "-w") == 0 || only_defines(word))
		return EFFECT_NONE;
	for (size_t i = 0; i < sizeof effects / sizeof *effects; i++)
		if (begins(word, effects[i].begin))
			return effects[i].effect;
	return EFFECT_UNKNOWN;
}

static bool options_read(struct finder *finder, const struct command_line *line)
{
	for (const char **word = line->preprocess; *word; word++) {
		const struct option *option = option_find(*word);
		const char *rest = option ? *word + strlen(option->name) : "";
		bool has_next = option && word[1] && !*rest &&
				(option->form == FORM_NEXT || option->form == FORM_EITHER);
		enum effect effect = effect_of(*word);

		if (effect == EFFECT_UNKNOWN || (effect == EFFECT_FORCES && !option))
			return false;
		if (effect == EFFECT_FORCES)
			list_add(finder, &finder->forced, has_next ? word[1] : rest);
		for (int i = 0; effect == EFFECT_COMPILER && i <= has_next; i++)
			list_add(finder, &finder->options, word[i]);
		word += has_next;
	}
	list_add(finder, &finder->options, NULL);
	for (const char **folder = line->directories; *folder; folder++) {
		/* -I-, -isystem-after, and folders below the sysroot. */
		if (strchr("-=$", **folder))
			return false;
		list_add(finder, &finder->folders, *folder);
	}
	return true;
}

/* ---- asking the compiler ---- */

/* A script may add folders by rules that no key covers. */
static bool is_binary(const char *path)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
	char magic[SELFMAG];

	return fd >= 0 && read(fd, magic, sizeof magic) == sizeof magic &&
	       memcmp(magic, ELFMAG, sizeof magic) == 0;
}

/* Our environment in the C locale, whose quotes are '"', and without dependency output. */
static char **environment(struct cell_arena *arena)
{
	static char locale[] = "LC_ALL=C";
	char **from = process_environment(arena), **copy = NULL;
	size_t n = 0;

	for (; *from; from++)
		if (strncmp(*from, locale, strlen("LC_ALL=")) != 0)
			*must_add(arena, copy, n) = *from;
	*must_add(arena, copy, n) = locale;
	*must_add(arena, copy, n) = NULL;
	return copy;
}

/* Write the text between the first and the last quote of LINE, if it names a file. */
static void quoted_put(struct strbuf *out, bool is_folder, char *line)
{
	char *open = strchr(line, '"'), *close = strrchr(line, '"');

	if (open == close || open[1] == '<' || (is_folder && close[1]))
		return;
	*close = '\0';
	if (strcmp(open + 1, "/dev/null") == 0)
		return;
	entry_put_number(out, is_folder);
	entry_put_text(out, open + 1);
}

/* -v lists the folders with an indent, and quotes those that it ignores. */
static void folders_put(struct strbuf *out, char *text)
{
	for (char *line; (line = strsep(&text, "\n"));) {
		if (line[0] == ' ') {
			entry_put_number(out, true);
			entry_put_text(out, line + 1);
		} else {
			quoted_put(out, true, line);
		}
	}
}

/* Line markers name the headers that an empty source reads, such as stdc-predef.h. */
static void forced_put(struct strbuf *out, char *text)
{
	for (char *line; (line = strsep(&text, "\n"));)
		if (strncmp(line, "# 1 \"", 5) == 0 && !strstr(line, "//\""))
			quoted_put(out, false, line);
}

static char *text_of(int fd, struct cell_arena *arena)
{
	const char *text;
	size_t len;

	return process_text(fd, &text, &len, NULL) < 0
		       ? NULL
		       : must(cell_arena_strndup(arena, text, len));
}

/* Preprocess an empty source, and write the compiler's folders and headers to OUT. */
static bool compiler_ask(const struct finder *finder, const struct compiler *compiler,
			 struct strbuf *out)
{
	static const char *const words[] = { "-E", "-dD",       "-Wp,-v", "-x",
					     "c",  "/dev/null", NULL };
	struct cell_arena *arena = finder->arena;
	const char **argv =
		must(compiler_argv(compiler, arena, finder->options.items, words, NULL));
	struct subprocess process = SUBPROCESS(compiler->inner, argv + compiler->is_wrapped);
	cell_cleanup(fd_close) int text_fd = process_memory("text", NULL);
	cell_cleanup(fd_close) int messages_fd = process_memory("messages", NULL);
	char *text, *messages;
	int status;

	process.out = text_fd;
	process.err = messages_fd;
	process.environment = environment(arena);
	if (text_fd < 0 || messages_fd < 0 || !is_binary(compiler->inner) ||
	    process_run(&process, &status, NULL) < 0 || status != 0)
		return false;
	text = text_of(text_fd, arena);
	messages = text_of(messages_fd, arena);
	if (!text || !messages || !*messages || scan_may_find(text, strlen(text)))
		return false;
	folders_put(out, messages);
	forced_put(out, text);
	entry_end(out);
	return true;
}

/* ---- the cache ---- */

void search_key_add(struct entry_key *key, const struct compiler *compiler)
{
	/* ccache under the compiler's name finds the real one in $PATH. */
	static const char *const variables[] = {
		"CPATH",         "C_INCLUDE_PATH", "GCC_EXEC_PREFIX",
		"COMPILER_PATH", "PATH",           "CCC_OVERRIDE_OPTIONS"
	};

	entry_key_compiler(key, compiler);
	for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
		entry_key_text(key, getenv(variables[i]));
}

static void entry_locate(struct cache_file *ret, const struct finder *finder,
			 const struct compiler *compiler, const char *home)
{
	struct build_stamp build = build_stamp_find(finder->arena);
	uint8_t hash[CACHE_HASH_SIZE];
	struct entry_key key;

	entry_key_begin(&key);
	entry_key_bytes(&key, build.id, build.len);
	search_key_add(&key, compiler);
	entry_key_words(&key, finder->options.items);
	entry_key_end(&key, hash);
	cache_file_locate(ret, home, "compilers", hash, &limits, finder->arena);
}

bool search_find(struct search *ret, const struct command_line *line,
		 const struct compiler *compiler, const char *home, struct cell_arena *arena)
{
	struct finder finder = { .arena = arena };
	struct cache_file file;
	struct entry_input in;
	const uint8_t *bytes;
	size_t len;

	if (!options_read(&finder, line))
		return false;
	entry_locate(&file, &finder, compiler, home);
	if (!cache_file_read(&file, arena, &bytes, &len) ||
	    !entry_open(&in, bytes, len, arena)) {
		struct strbuf out = entry_begin(arena);

		if (!compiler_ask(&finder, compiler, &out))
			return false;
		cache_file_write(&file, out.text, out.len);
		(void)entry_open(&in, (const uint8_t *)out.text, out.len, arena);
	}
	while (!in.reader.failed && !cell_reader_is_done(&in.reader)) {
		struct list *list = entry_take_number(&in) ? &finder.folders : &finder.forced;

		list_add(&finder, list, entry_take_string(&in));
	}
	list_add(&finder, &finder.folders, NULL);
	list_add(&finder, &finder.forced, NULL);
	*ret = (struct search){ finder.folders.items, finder.forced.items };
	return !in.reader.failed;
}
