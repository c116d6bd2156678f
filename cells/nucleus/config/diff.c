#include "diff.h"

#include <cell/internal/decoder.h>
#include <cell/internal/text.h>

#define BLANKS " \t\r"
#define HIDDEN "(hidden)"

struct line {
	const char *text;  /* with its section */
	const char *shown; /* without a password */
	struct line *next;
};

/* The lines of one file. */
struct reader {
	struct strbuf *out; /* has the arena, and learns of a failure */
	const char *section;
	const char *key; /* the last one */
	struct line *first, **last;
};

static void line_add(struct reader *reader, const char *text, const char *shown)
{
	struct line *line = cell_arena_alloc(reader->out->arena, sizeof *line);

	if (!line || !text || !shown) {
		reader->out->failed = true;
		return;
	}
	*line = (struct line){ .text = text, .shown = shown };
	*reader->last = line;
	reader->last = &line->next;
}

/* A URL may have one before its host, or in its query. Some keys hold further keys. */
static bool may_have_password(const char *key, const char *value)
{
	static const char *const words[] = { "pas", "pw", "secret", "token", "key", "cred" };
	static const char *const harmless[] = { "token-life", "max-tokens", "key-file",
						"client-secret-name" };
	const bool is_harmless =
		strings_have(harmless, sizeof harmless / sizeof *harmless, key);

	for (size_t i = 0; !is_harmless && i < sizeof words / sizeof *words; i++)
		if (strcasestr(key, words[i]))
			return true;
	return strpbrk(value, "@?") || strcasestr(value, "password");
}

/* An indented line may continue the last value. After a password, it counts as that. */
static void line_read(struct reader *reader, char *line)
{
	struct cell_arena *arena = reader->out->arena;
	const size_t indent = strspn(line, BLANKS);
	char *value = line + indent, *equals = strchr(value, '=');
	const char *shown;

	if (!*value || *value == '#' || *value == ';')
		return;
	if (*value == '[') {
		value[strcspn(value, "]")] = '\0';
		reader->section = cell_arena_printf(arena, "%s] ", value) ?: "";
		return;
	}
	if (indent && reader->key && may_have_password(reader->key, ""))
		equals = NULL;
	if (equals) {
		reader->key = value;
		value[strcspn(value, BLANKS "=")] = '\0';
		value = equals + 1 + strspn(equals + 1, BLANKS);
	} else if (!indent || !reader->key) {
		line_add(reader, value, HIDDEN);
		return;
	}
	shown = cell_arena_strndup(arena, value, strcspn(value, "#;\r"));
	if (!shown || may_have_password(reader->key, value))
		shown = HIDDEN;
	line_add(reader,
		 cell_arena_printf(arena, "%s%s = %s", reader->section, reader->key, value),
		 cell_arena_printf(arena, "%s%s = %s", reader->section, reader->key, shown));
}

/* FILE may be NULL. */
static const struct line *lines_read(struct strbuf *out, const struct config_file *file)
{
	struct reader reader = { .out = out, .section = "", .last = &reader.first };
	char *text;

	if (!file)
		return NULL;
	text = cell_arena_alloc(out->arena, DECODER_WHOLE_ROOM(file->n_data));
	if (!text) {
		out->failed = true;
		return NULL;
	}
	(void)decoder_whole(file->data, file->n_data, text);
	while (text)
		line_read(&reader, strsep(&text, "\n"));
	return reader.first;
}

static const struct line *words_read(struct strbuf *out, const char *words)
{
	struct reader reader = { .out = out, .last = &reader.first };
	char *rest = cell_arena_strdup(out->arena, words);

	out->failed |= !rest;
	for (const char *word; rest && (word = strtok_r(rest, " ", &rest));)
		line_add(&reader, word, word);
	return reader.first;
}

/* Print those of LINES that OTHERS lacks. */
static void missing_print(struct strbuf *out, char sign, const struct line *lines,
			  const struct line *others)
{
	for (; lines; lines = lines->next) {
		const struct line *other = others;

		while (other && strcmp(other->text, lines->text) != 0)
			other = other->next;
		if (!other)
			strbuf_put(out, "%c %s\n", sign, lines->shown);
	}
}

static void lines_diff(struct strbuf *out, const struct line *old, const struct line *next)
{
	missing_print(out, '-', old, next);
	missing_print(out, '+', next, old);
}

void diff_hosts(struct strbuf *out, const char *old, const char *next)
{
	lines_diff(out, words_read(out, old), words_read(out, next));
}

const struct config_file *files_find(const struct config_files *files, const char *name)
{
	for (size_t i = 0; i < files->n_files; i++)
		if (strcmp(files->files[i].name, name) == 0)
			return &files->files[i];
	return NULL;
}

bool file_equals(const struct config_file *a, const struct config_file *b)
{
	return a && b && a->n_data == b->n_data &&
	       (!a->n_data || memcmp(a->data, b->data, a->n_data) == 0);
}

static void file_diff(struct strbuf *out, const char *name, const struct config_file *old,
		      const struct config_file *next)
{
	const char *change = "changes";

	if (file_equals(old, next))
		return;
	if (!old)
		change = "is new";
	if (!next)
		change = "is removed";
	strbuf_put(out, "%s %s\n", name, change);
	if (len_before(name, ".conf"))
		lines_diff(out, lines_read(out, old), lines_read(out, next));
}

void diff_files(struct strbuf *out, const struct config_files *old,
		const struct config_files *next)
{
	for (const struct config_file *it = old->files; it < old->files + old->n_files; it++)
		file_diff(out, it->name, it, files_find(next, it->name));
	for (const struct config_file *it = next->files; it < next->files + next->n_files;
	     it++)
		if (!files_find(old, it->name))
			file_diff(out, it->name, NULL, it);
}
