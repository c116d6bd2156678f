#include <cell/internal/inifile.h>

#include <cell/internal/decoder.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/log.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A path longer than this loses its front in messages, so that the message fits. */
#define PATH_SHOWN_MAX 80
#define BLANKS         " \t"
#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* ---- text ---- */

static bool is_blank(char c)
{
	return c == ' ' || c == '\t';
}

static bool is_control(char c)
{
	return (unsigned char)c < 0x20 || c == 0x7f;
}

static char *skip_blanks(char *text)
{
	return text + strspn(text, BLANKS);
}

/* End TEXT before END and the blanks that lead up to it. */
static void cut_at(const char *text, char *end)
{
	while (end > text && is_blank(end[-1]))
		end--;
	*end = '\0';
}

/* Offset of the first byte that is no UTF-8 text, or LEN. */
static size_t text_check(const char *text, size_t len)
{
	for (size_t i = 0, n; i < len; i += n) {
		uint32_t c;

		n = utf8_read(text + i, len - i, &c);
		if (!n || (c < 0x20 && c != '\t') || c == 0x7f)
			return i;
	}
	return len;
}

struct inifile_shown inifile_show(const char *word)
{
	struct inifile_shown shown;
	size_t n = 0, len = strlen(word);
	bool is_text = text_check(word, len) == len;

	for (; *word && n < sizeof shown.text - 4; word++)
		shown.text[n++] =
			is_control(*word) || (!is_text && *word & 0x80) ? '?' : *word;
	if (*word) {
		/* Do not end within a UTF-8 sequence. */
		while (n > 0 && ((unsigned char)shown.text[n - 1] & 0xc0) == 0x80)
			n--;
		if (n > 0 && (unsigned char)shown.text[n - 1] >= 0xc0)
			n--;
		memcpy(shown.text + n, "...", 3);
		n += 3;
	}
	shown.text[n] = '\0';
	return shown;
}

char *inifile_word(struct inifile *file, char *value, char **at, bool commas,
		   size_t *ret_column)
{
	const char *separators = commas ? " \t," : " \t";
	char *from = *at + strspn(*at, separators), *to = from;
	bool quoted = false;
	char *word;

	*ret_column = file->value_column + (size_t)(from - value);
	if (!*from)
		return NULL;
	word = from;
	for (; *from && (quoted || !strchr(separators, *from)); from++) {
		if (*from == '"')
			quoted = !quoted;
		else
			*to++ = *from;
	}
	if (quoted) {
		(void)inifile_fail(file, *ret_column, "the quote is never closed");
		return NULL;
	}
	*at = *from ? from + 1 : from;
	*to = '\0';
	return word;
}

/* ---- messages ---- */

__attribute__((format(printf, 5, 0))) static void message_make(
	char out[static CELL_ERROR_TEXT_MAX], const char *path, unsigned line, size_t column,
	const char *format, va_list args)
{
	size_t len = strlen(path);
	bool is_cut = len > PATH_SHOWN_MAX;
	int n = snprintf(out, CELL_ERROR_TEXT_MAX, "%s%s:%u:%zu: ", is_cut ? "..." : "",
			 is_cut ? path + len - PATH_SHOWN_MAX : path, line, column);

	(void)vsnprintf(out + n, CELL_ERROR_TEXT_MAX - (size_t)n, format, args);
}

int inifile_fail_at(struct inifile *file, unsigned line, size_t column, const char *format,
		    ...)
{
	char text[CELL_ERROR_TEXT_MAX];
	va_list args;

	if (file->failed)
		return file->failed;
	va_start(args, format);
	message_make(text, file->path, line, column, format, args);
	va_end(args);
	file->failed = cell_fail(file->err, CELL_INVALID_ARGUMENT, "%s", text);
	return file->failed;
}

void inifile_warn(struct inifile *file, size_t column, const char *format, ...)
{
	char *text = file->warning.text;
	va_list args;

	if (++file->n_warnings == 1) {
		va_start(args, format);
		message_make(text, file->path, file->line_number, column, format, args);
		va_end(args);
	} else {
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof file->warning.text - len, "%s%u",
			       file->n_warnings == 2 ? "; see also line " : ", ",
			       file->line_number);
	}
}

void inifile_log(const struct inifile_warning *warning)
{
	char quoted[2 * sizeof warning->text];

	if (warning->text[0])
		cell_log(CELL_LOG_WARN, "settings", "settings_doubtful", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, warning->text));
}

/* ---- comments ---- */

static bool starts_comment(const char *at)
{
	return *at == '#' || *at == ';';
}

/*
 * The first of MARKS at or after AT that follows a blank. NULL: none. "Quotes" hide a '#', and
 * in a command also a ';'.
 */
static char *comment_find(const char *line, char *at, const char *marks, bool is_command)
{
	const char *quote_end = at;

	for (; *at; at++) {
		if (*at == '"' && at >= quote_end && strchr(at + 1, '"'))
			quote_end = strchr(at + 1, '"') + 1;
		if (at > line && is_blank(at[-1]) && strchr(marks, *at) &&
		    ((*at == ';' && !is_command) || at >= quote_end))
			return at;
	}
	return NULL;
}

static void data_warn(struct inifile *file, const char *line, const char *mark)
{
	inifile_warn(file, (size_t)(mark - line) + 1,
		     "this '%c' is part of '%s'; a comment needs a line of its own here",
		     *mark, inifile_show(file->key).text);
}

/* Flat files hold passwords, so there a ';' in free text is data, too. */
static void comment_cut(struct inifile *file, const char *line, char *value)
{
	bool is_text = file->is_text && file->is_text(file->userdata, file->key);
	/* In other text, a quote may stay open, so files rely on a comment after it. */
	bool is_command = is_text && (strcmp(file->key, "exec") == 0 ||
				      strcmp(file->key, "before") == 0);
	const char *marks = !is_text ? "#;" : file->on_section ? ";" : "";
	char *mark = comment_find(line, value, marks, is_command);

	if (mark && file->doubts_comments && mark[1] && !is_blank(mark[1]))
		inifile_warn(
			file, (size_t)(mark - line) + 1,
			"this '%c' starts a comment; put a space after it, or quote a value that has a '#'",
			*mark);
	if (mark)
		cut_at(value, mark);
	mark = comment_find(line, value, "#;", is_command);
	if (mark)
		data_warn(file, line, mark);
}

/* Take the quotes off *VALUE, which starts with one. A comment may follow the last. */
static int unquote(struct inifile *file, const char *line, char **value)
{
	char quote = *(*value)++, *last = *value + strlen(*value) - 1, *end = *value;

	while ((end = strchr(end, quote)) &&
	       !(is_blank(end[1]) && starts_comment(skip_blanks(end + 1))))
		end++;
	if (last >= *value && *last == quote) {
		if (end)
			data_warn(file, line, skip_blanks(end + 1));
		end = last;
	}
	if (!end)
		return inifile_fail(file, file->value_column, "the quote is never closed");
	*end = '\0';
	return 0;
}

/* ---- lines ---- */

static int continuation_read(struct inifile *file, const char *line, char *value)
{
	file->value_column = (size_t)(value - line) + 1;
	comment_cut(file, line, value);
	return file->on_value(file->userdata, NULL, file->value_column, value);
}

/* A colon serves as '=', too. But the key of "space::name = off" has two of its own. */
static char *equals_find(char *key)
{
	char *first = strpbrk(key, "=:"), *next;

	if (!first || strncmp(first, "::", 2) != 0)
		return first;
	next = skip_blanks(first + 2 + strspn(first + 2, KEY_CHARACTERS));
	return *next == '=' ? next : first;
}

static int setting_read(struct inifile *file, const char *line, char *key)
{
	size_t column = (size_t)(key - line) + 1;
	char *equals = file->on_section ? equals_find(key) : strchr(key, '='), *value;
	const char *comment = comment_find(line, key, "#;", false);

	if (file->on_section && !file->has_section)
		return inifile_fail(file, column, "this line comes before the first section");
	if (!equals || (comment && comment < equals))
		return inifile_fail(file, column,
				    "expected 'key = value', but the line has no '='");
	if (equals == key)
		return inifile_fail(file, column, "no key before the '='");
	value = skip_blanks(equals + 1);
	cut_at(key, equals);
	/* What looks like a key here may be half of a password. */
	if (!file->on_section && key[strspn(key, KEY_CHARACTERS)])
		return inifile_fail(file, column, "expected 'key = value'");
	file->key = key;
	file->value_column = (size_t)(value - line) + 1;
	if (!*value || !file->quotes || !strchr(file->quotes, *value))
		comment_cut(file, line, value);
	else if (unquote(file, line, &value) < 0)
		return file->failed;
	if (!*value && !file->allows_empty)
		return inifile_fail(file, file->value_column, "'%s' has no value%s",
				    inifile_show(key).text,
				    starts_with(key, "variable.") ? "; an empty one is \"\"" : "");
	return file->on_value(file->userdata, key, column, value);
}

static int section_read(struct inifile *file, const char *line, char *open)
{
	size_t column = (size_t)(open - line) + 1;
	char *close = strchr(open, ']'), *rest;
	bool has_setting;
	int r;

	if (!close)
		return inifile_fail(file, column, "the section has no ']'");
	rest = skip_blanks(close + 1);
	has_setting = file->allows_inline && !starts_comment(rest) && strchr(rest, '=');
	if (*rest && !starts_comment(rest) && !has_setting) {
		if (!file->allows_rest)
			return inifile_fail(file, (size_t)(rest - line) + 1,
					    "text after the section header");
		inifile_warn(file, (size_t)(rest - line) + 1,
			     "text after the section header is ignored");
	}
	*close = '\0';
	file->has_section = true;
	file->key = NULL;
	r = file->on_section(file->userdata, open + 1, column);
	if (r < 0 || !has_setting)
		return r;
	return setting_read(file, line, rest);
}

/* Paths and passwords are bytes, in any encoding. Comments may hold anything but a NUL. */
static int line_check(struct inifile *file, char *line, size_t len)
{
	bool is_comment = starts_comment(skip_blanks(line));
	size_t bad = 0;

	if (file->is_portable)
		bad = text_check(line, len);
	else
		while (line[bad] &&
		       (is_comment || line[bad] == '\t' || !is_control(line[bad])))
			bad++;
	if (bad < len)
		return inifile_fail(file, bad + 1, "byte 0x%02x is not text",
				    (unsigned char)line[bad]);
	if (file->is_portable && len > INIFILE_LINE_MAX)
		return inifile_fail(
			file, INIFILE_LINE_MAX + 1,
			"the line is longer than %d bytes; continue on an indented line",
			INIFILE_LINE_MAX);
	return 0;
}

static int line_read(struct inifile *file, char *line, size_t len)
{
	char *start = skip_blanks(line);
	int r = line_check(file, line, len);

	if (r < 0 || !*start || starts_comment(start))
		return r;
	cut_at(start, line + len);
	if (file->on_line)
		return file->on_line(file->userdata, (size_t)(start - line) + 1, start);
	if (file->allows_inline && *start == '[')
		return section_read(file, line, start);
	if (file->on_section && file->key && start > line)
		return continuation_read(file, line, start);
	if (file->on_section && *start == '[')
		return section_read(file, line, start);
	return setting_read(file, line, start);
}

int inifile_parse(struct inifile *file, const char *bytes, size_t len)
{
	size_t size = DECODER_ROOM(len) + DECODER_ROOM(0) + 1;
	struct decoder decoder = { 0 };
	char *text = malloc(size), *end = text;
	int r = 0;

	if (!text)
		return file->failed = no_memory(file->err, "'%s'", file->path);
	end += decoder_take(&decoder, bytes, len, end);
	end += decoder_end(&decoder, end);
	*end = '\n';
	file->line_number = 0;
	file->has_section = false;
	for (char *line = text, *stop; r == 0 && line < end; line = stop + 1) {
		stop = memchr(line, '\n', (size_t)(end - line) + 1);
		*stop = '\0';
		file->line_number++;
		r = line_read(file, line, (size_t)(stop - line));
	}
	file->key = NULL;
	explicit_bzero(text, size);
	free(text);
	return file->failed ? file->failed : r;
}

int inifile_fail_key(struct inifile *file, size_t column, const char *key, const char *guess,
		     const char *page)
{
	if (guess)
		return inifile_fail(file, column, "unknown key '%s'; did you mean '%s'?",
				    inifile_show(key).text, guess);
	return inifile_fail(file, column, "unknown key '%s'; see %s", inifile_show(key).text,
			    page);
}
