#include <cell/internal/manifest_lint.h>

#include "manifest_parser.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#define BLANKS     " \t"
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* A longer command does not fit into a message. */
#define SHOWN_MAX 110

enum key { KEY_OTHER, KEY_EXEC, KEY_BEFORE, KEY_ENV, KEY_GUARD };

static const char *const key_names[] = { "", "exec", "before", "env", "guard" };

struct lint {
	const struct cell_manifest *manifest;
	struct inifile file;
	enum key key;
	bool is_in_uses; /* its keys are the names of cells */
	bool has_key;    /* so an indented line continues its value */
};

/* ---- words, as they are written ---- */

struct word {
	const char *at;
	size_t len;
};

/* Move *WORD on to the next one. Double quotes keep a word together. */
static bool word_next(struct word *word)
{
	const char *at = word->at + word->len;
	bool is_quoted = false;

	word->at = at += strspn(at, BLANKS);
	for (; *at && (is_quoted || !strchr(BLANKS, *at)); at++)
		is_quoted ^= *at == '"';
	word->len = (size_t)(at - word->at);
	return word->len > 0;
}

static bool word_is(struct word word, const char *text)
{
	return word.len == strlen(text) && strncmp(word.at, text, word.len) == 0;
}

/* ---- commands ---- */

struct command_line {
	const char *text;
	const char *program;
	bool has_port; /* then $PORT is replaced */
};

/* Such as "&&", ">log", "2>&1", "one;" and "one&&two". */
static bool has_operator(struct word word)
{
	const size_t plain_len = strcspn(word.at, "\"");

	if (strchr("&|<>`", *word.at) || starts_with(word.at, "1>") ||
	    starts_with(word.at, "2>"))
		return true;
	return word.at[word.len - 1] == ';' ||
	       (plain_len >= word.len && memmem(word.at, word.len, "&&", 2));
}

static bool has_variable(struct word word, bool has_port)
{
	for (const char *at = word.at; at < word.at + word.len; at++) {
		const bool is_port =
			starts_with(at, "${PORT}") ||
			(starts_with(at, "$PORT") && strspn(at + 1, NAME_BYTES) == 4);

		if (*at != '$' || (has_port && is_port))
			continue;
		if (isupper((unsigned char)at[1]) || at[1] == '{' || at[1] == '(')
			return true;
	}
	return false;
}

static bool has_single_quote(struct word word)
{
	const size_t len = strcspn(word.at, "=\"");

	return *word.at == '\'' || (len < word.len && starts_with(word.at + len, "='"));
}

/* The word after such an option is a program, as in `sh -c`, `bash -ec` and `node -e`. */
static bool takes_code(struct word word)
{
	return word.len <= 4 && *word.at == '-' && strchr("ce", word.at[word.len - 1]);
}

/* Whether the COMMENT, which begins with its ';', reads as a second command. */
static bool is_command(const struct command_line *line, const char *comment)
{
	struct word word = { .at = comment + 1 };

	if (!word_next(&word))
		return false;
	return word_is(word, line->program) || strchr("/.", *word.at) ||
	       memmem(word.at, word.len, "bin/", 4);
}

/* The first word of LINE that needs a shell; its length is 0 if none does. */
static struct word shell_word_find(const struct command_line *line, const char **ret_comment)
{
	struct word word = { .at = line->text };

	for (bool is_code = false; word_next(&word); is_code = takes_code(word)) {
		if (*word.at == ';' && !is_command(line, word.at)) {
			*ret_comment = word.at;
			break;
		}
		if (*word.at == ';' || has_single_quote(word) || has_operator(word))
			return word;
		if (!(is_code && *word.at == '"') && has_variable(word, line->has_port))
			return word;
	}
	return (struct word){ .at = "" };
}

/* Where the shell's `exec` belongs in the code from TEXT to END; NULL if nowhere. */
static const char *last_command_find(const char *text, const char *end)
{
	const char *last = text;
	bool is_quoted = false, is_simple = true;
	struct word first;

	for (const char *at = text; at < end; at++) {
		is_quoted ^= *at == '\'';
		if (is_quoted)
			continue;
		if (*at == ';' || starts_with(at, "&&") || starts_with(at, "||")) {
			at += *at != ';';
			last = at + 1 + strspn(at + 1, BLANKS);
			is_simple = true;
		} else if (strchr("|()`", *at) ||
			   (*at == '&' && at > text && at[-1] != '>')) {
			is_simple = false;
		}
	}
	first = (struct word){ .at = last, .len = strcspn(last, BLANKS) };
	if (!is_simple || last >= end || memchr(first.at, '=', first.len) ||
	    word_is(first, "exec") || word_is(first, "fi") || word_is(first, "done") ||
	    word_is(first, "esac") || word_is(first, "}"))
		return NULL;
	return last;
}

/* Write a value that runs TEXT as a shell would. Returns false if one line cannot. */
static bool remedy_write(char out[static SHOWN_MAX + 1], const char *text, bool is_server)
{
	const char *code = text_after(text, "sh -c '");
	const bool is_wrapped = code && strchr(code, '\'') == text + strlen(text) - 1;
	const char *start = is_wrapped ? code : text, *end = text + strlen(text) - is_wrapped;
	const char *last = is_server ? last_command_find(start, end) : NULL;

	if (strchr(text, '"') || strlen("sh -c \"exec ") + strlen(text) >= SHOWN_MAX)
		return false;
	(void)snprintf(out, SHOWN_MAX + 1, "sh -c \"%.*s%s%.*s\"",
		       (int)((last ?: end) - start), start, last ? "exec " : "",
		       (int)(end - (last ?: end)), last ?: end);
	return true;
}

/* These may be meant as they are: nginx has such variables, and arguments fill several lines.
 */
static void doubts_warn(struct lint *lint, size_t column, const char *text, bool is_first)
{
	const char *key = key_names[lint->key];
	struct word word = { .at = text };

	if (!is_first && !strchr("-\"", *text))
		inifile_warn(&lint->file, column,
			     "%s: this line is no second command, but more arguments of the "
			     "first; for two, write: %s = sh -c \"ONE && TWO\"",
			     key, key);
	for (bool is_code = false; word_next(&word) && *word.at != ';';
	     is_code = takes_code(word)) {
		const char *sign = memchr(word.at, '$', word.len);

		/* On a further line, quoted code may follow the `-c` of the line before. */
		if (*word.at == '"' && (is_code || (!is_first && word.at == text)))
			continue;
		if (sign && (islower((unsigned char)sign[1]) || sign[1] == '_'))
			inifile_warn(
				&lint->file, column + (size_t)(sign - text),
				"%s: no shell reads this line, so `$%.*s` is passed as it "
				"is; for a variable, write: %s = sh -c \"...\"",
				key, (int)strspn(sign + 1, NAME_BYTES), sign + 1, key);
	}
}

static int command_check(struct lint *lint, size_t column, const char *text, bool is_whole)
{
	const struct cell_manifest *manifest = lint->manifest;
	const char *key = key_names[lint->key], *comment = NULL;
	const bool is_before = lint->key == KEY_BEFORE;
	const bool has_port = !is_before && manifest->port != CELL_PORT_NONE;
	const struct command_line line = {
		.text = text,
		.program = is_before && manifest->n_before ? manifest->before[0]
							   : manifest->exec[0],
		.has_port = has_port,
	};
	const struct word word = shell_word_find(&line, &comment);
	const int len = word.len < 20 ? (int)word.len : 20;
	char remedy[SHOWN_MAX + 1];

	if (comment && (is_before || has_port))
		inifile_warn(&lint->file, column + (size_t)(comment - text),
			     "%s: all after this ';' is a comment, and does not run; "
			     "put a comment on a line of its own",
			     key);
	if (!word.len && (is_before || has_port))
		doubts_warn(lint, column, text, is_whole);
	if (!word.len)
		return 0;
	column += (size_t)(word.at - text);
	/* A program that was written for Cell may want such an argument. */
	if (!is_before && !has_port) {
		inifile_warn(&lint->file, column,
			     "exec: no shell reads this line, so `%.*s` is %s", len, word.at,
			     *word.at == ';' ? "a comment" : "passed as it is");
		return 0;
	}
	if (is_whole && remedy_write(remedy, text, !is_before))
		return inifile_fail(&lint->file, column,
				    "`%.*s` needs a shell; write: %s = %s", len, word.at, key,
				    remedy);
	return inifile_fail(&lint->file, column,
			    "`%.*s` needs a shell; put the command into a file %s.sh, list "
			    "that in `files`, and write: %s = sh %s.sh",
			    len, word.at, key, key, key);
}

/* ---- variables ---- */

#define QUOTES_REMEDY "single quotes around the whole item keep them, as in 'J={\"a\":1}'"

static int variable_check(struct lint *lint, size_t column, struct word word)
{
	const char *end = word.at + word.len, *equals = memchr(word.at, '=', word.len);
	const char *value = equals ? equals + 1 : end;
	size_t n_quotes = 0;

	for (const char *at = word.at; at < end; at++)
		n_quotes += *at == '"';
	if (n_quotes == 2 && end[-1] == '"' && (*word.at == '"' || *value == '"'))
		return 0;
	if (n_quotes && strspn(value + strspn(value, "'\""), "{["))
		return inifile_fail(&lint->file, column,
				    "env: this value would lose its quotes; " QUOTES_REMEDY);
	if (n_quotes)
		inifile_warn(&lint->file, column,
			     "env: this value loses its quotes; " QUOTES_REMEDY);
	else if (value < end && *value == '\'')
		inifile_warn(&lint->file, column,
			     "env: these single quotes are part of the value");
	return 0;
}

static int env_check(struct lint *lint, size_t column, const char *text)
{
	struct word word = { .at = text };

	while (word_next(&word) && !strchr(";#", *word.at)) {
		if (*word.at == '\'')
			word.len = manifest_quoted_len(word.at) ?: strlen(word.at);
		else if (variable_check(lint, column + (size_t)(word.at - text), word) < 0)
			break;
	}
	return lint->file.failed;
}

/* ---- guards ---- */

/* Whether a path may be below both. A guard matches in any case, and with a suffix. */
static bool paths_meet(const char *guard, size_t len, const char *prefix)
{
	const size_t prefix_len = strlen(prefix);

	if (len == 1 || prefix_len == 1)
		return true;
	if (len > prefix_len)
		return strncasecmp(guard, prefix, prefix_len) == 0 &&
		       guard[prefix_len] == '/';
	return strncasecmp(guard, prefix, len) == 0 && strchr("/.", prefix[len]);
}

static int guard_check(struct lint *lint, size_t column, const char *text)
{
	const struct cell_manifest *manifest = lint->manifest;
	const size_t len = strcspn(text, BLANKS ",");

	if (!manifest->n_prefixes)
		return 0;
	for (size_t i = 0; i < manifest->n_prefixes; i++)
		if (paths_meet(text, len, manifest->prefixes[i]))
			return 0;
	return inifile_fail(&lint->file, column,
			    "guard: %.*s is below no prefix, so it guards nothing; write the "
			    "whole path, as in %s%.*s",
			    (int)len, text, manifest->prefixes[0], (int)len, text);
}

/* ---- lines ---- */

static enum key key_of(const char *line)
{
	const struct word name = { .at = line, .len = strcspn(line, BLANKS "=:") };

	for (enum key key = KEY_EXEC; key <= KEY_GUARD; key++)
		if (word_is(name, key_names[key]))
			return key;
	return KEY_OTHER;
}

static int on_line(void *userdata, size_t column, char *line)
{
	struct lint *lint = userdata;
	const bool is_first = column == 1 || !lint->has_key;
	const char *value = line;

	if (is_first) {
		lint->has_key = *line != '[';
		lint->key = key_of(line);
		value += strcspn(value, "=:");
		value += strspn(value, "=:") > 0;
		value += strspn(value, BLANKS);
		column += (size_t)(value - line);
		if (!lint->has_key)
			lint->is_in_uses = starts_with(line, "[uses]");
	}
	if (lint->is_in_uses)
		return 0;
	switch (lint->key) {
	case KEY_EXEC:
	case KEY_BEFORE: return command_check(lint, column, value, is_first);
	case KEY_ENV: return env_check(lint, column, value);
	case KEY_GUARD: return guard_check(lint, column, value);
	default: return 0;
	}
}

int manifest_lint(const struct cell_manifest *manifest, const char *text, size_t len,
		  struct inifile_warning *ret_warning, struct cell_error *err)
{
	struct lint lint = { .manifest = manifest,
			     .file = { .path = base_name(manifest->path),
				       .err = err,
				       .userdata = &lint,
				       .on_line = on_line } };
	const int r = inifile_parse(&lint.file, text, len);

	*ret_warning = lint.file.warning;
	return r;
}

int manifest_lint_file(const struct cell_manifest *manifest,
		       struct inifile_warning *ret_warning, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *text;
	size_t len;
	const int r = path_read(manifest->path, CELL_MANIFEST_MAX, &arena, &text, &len, err);

	return r < 0 ? r : manifest_lint(manifest, text, len, ret_warning, err);
}
