#include <cell/internal/array.h>
#include <cell/internal/csv.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Lines with text among which the header is looked for. */
#define HEADER_LINES_MAX 100

void csv_init(struct csv *csv, FILE *file, char separator)
{
	*csv = (struct csv){ .file = file, .separator = separator, .next_line = 1 };
}

void csv_deinit(struct csv *csv)
{
	free(csv->text);
	free(csv->fields);
}

/* ---- reading ------------------------------------------------------------------------------
 */

size_t csv_space(const char *text, size_t len)
{
	if (len >= 1 && (*text == ' ' || *text == '\t'))
		return 1;
	if (len >= 2 && memcmp(text, "\u00a0", 2) == 0)
		return 2;
	return len >= 3 && memcmp(text, "\u202f", 3) == 0 ? 3 : 0;
}

struct csv_field csv_trim(struct csv_field field)
{
	size_t n, len = 0;

	if (field.is_quoted)
		return field;
	for (; (n = csv_space(field.text, field.len)); field.len -= n)
		field.text += n;
	for (size_t i = 0; i < field.len; i += n ? n : 1)
		if (!(n = csv_space(field.text + i, field.len - i)))
			len = i + 1;
	field.len = len;
	return field;
}

static bool put(struct csv *csv, char c)
{
	if (csv->len == CSV_ROW_MAX || !array_reserve(csv->text, csv->size, csv->len + 1))
		return false;
	csv->text[csv->len++] = c;
	return true;
}

/* The field that began at START of the text; where that is, is known when all is there. */
static bool field_add(struct csv *csv, size_t start, bool is_quoted)
{
	if (csv->n_fields == CSV_FIELDS_MAX ||
	    !array_reserve(csv->fields, csv->max_fields, csv->n_fields + 1))
		return false;
	csv->fields[csv->n_fields++] =
		(struct csv_field){ .len = csv->len - start, .is_quoted = is_quoted };
	return put(csv, '\0');
}

/* A newline is one, however it is written. */
static int next(struct csv *csv)
{
	int c = getc(csv->file);

	if (c == '\r') {
		c = getc(csv->file);
		if (c != '\n')
			(void)ungetc(c, csv->file);
		c = '\n';
	}
	csv->next_line += c == '\n';
	return c;
}

/* What is between quotes, as it is. *RET is what comes behind them. */
static enum csv_result quoted(struct csv *csv, int *ret)
{
	for (;;) {
		int c = getc(csv->file);

		if (c == EOF)
			return ferror(csv->file) ? CSV_UNREADABLE : CSV_OPEN_QUOTE;
		if (c == '\0')
			return CSV_NUL;
		csv->next_line += c == '\n';
		if (c == '"') {
			c = next(csv);
			if (c != '"') {
				*ret = c;
				return CSV_ROW;
			}
		}
		if (!put(csv, (char)c))
			return CSV_NO_MEMORY;
	}
}

static bool ends_field(const struct csv *csv, int c)
{
	return c == EOF || c == '\n' || c == csv->separator;
}

/* A field, and *RET: what ended it. */
static enum csv_result field(struct csv *csv, int *ret)
{
	size_t start = csv->len;
	bool is_quoted;
	int c;

	while ((c = next(csv)) == ' ' && !ends_field(csv, c))
		if (!put(csv, ' '))
			return CSV_NO_MEMORY;
	is_quoted = c == '"';
	if (is_quoted) {
		enum csv_result r;

		csv->len = start;
		r = quoted(csv, &c);
		if (r != CSV_ROW)
			return r;
	}
	for (; !ends_field(csv, c); c = next(csv)) {
		if (is_quoted && c != ' ')
			return CSV_AFTER_QUOTE;
		if (c == '\0')
			return CSV_NUL;
		if (!is_quoted && !put(csv, (char)c))
			return CSV_NO_MEMORY;
	}
	*ret = c;
	return field_add(csv, start, is_quoted) ? CSV_ROW : CSV_NO_MEMORY;
}

/* The next row, also an empty one, and *RET: what ended it. */
static enum csv_result row(struct csv *csv, int *ret)
{
	const char *at;

	csv->len = csv->n_fields = 0;
	csv->line = csv->next_line;
	do {
		enum csv_result r = field(csv, ret);

		if (r == CSV_NO_MEMORY &&
		    (csv->len == CSV_ROW_MAX || csv->n_fields == CSV_FIELDS_MAX))
			return CSV_TOO_LONG;
		if (r != CSV_ROW)
			return r;
	} while (*ret != EOF && *ret != '\n');
	at = csv->text;
	for (size_t i = 0; i < csv->n_fields; at += csv->fields[i++].len + 1)
		csv->fields[i].text = at;
	return ferror(csv->file) ? CSV_UNREADABLE : CSV_ROW;
}

static bool is_empty(const struct csv *csv)
{
	for (size_t i = 0; i < csv->n_fields; i++)
		if (csv->fields[i].is_quoted || csv_trim(csv->fields[i]).len)
			return false;
	return true;
}

enum csv_result csv_read(struct csv *csv)
{
	for (int end = 0; end != EOF;) {
		enum csv_result r = row(csv, &end);

		if (r != CSV_ROW || !is_empty(csv))
			return r;
	}
	return CSV_END;
}

/* ---- the header ---- */

/* A line, read with one separator. */
struct reading {
	char separator;
	size_t n_fields, n_names; /* no fields: it has no text */
};

struct search {
	const char *separators;
	bool (*is_name)(void *, struct csv_field);
	void *userdata;
};

static struct reading line_read(const struct search *search, const char *line, size_t len,
				char separator)
{
	struct reading reading = { .separator = separator };
	FILE *file = len ? fmemopen((void *)line, len, "r") : NULL;
	enum csv_result result;
	struct csv csv;

	if (!file)
		return reading;
	csv_init(&csv, file, separator);
	result = csv_read(&csv);
	reading.n_fields = result == CSV_ROW ? csv.n_fields : result != CSV_END;
	for (size_t i = 0; result == CSV_ROW && i < csv.n_fields; i++)
		reading.n_names += search->is_name(search->userdata, csv.fields[i]);
	csv_deinit(&csv);
	(void)fclose(file);
	return reading;
}

/* With the separator that gives most names, or else most fields. */
static struct reading line_read_best(const struct search *search, const char *line,
				     size_t len)
{
	struct reading best = { 0 };

	for (const char *at = search->separators; *at; at++) {
		struct reading one = line_read(search, line, len, *at);

		if (!one.n_fields)
			return one;
		if (one.n_names > best.n_names ||
		    (one.n_names == best.n_names && one.n_fields > best.n_fields))
			best = one;
	}
	return best;
}

/* The separator that a line such as "sep=;" names, or 0. */
static char separator_named(const char *line, size_t len)
{
	size_t quote = len && *line == '"';

	if (len < quote + 5 || strncasecmp(line + quote, "sep=", 4) != 0)
		return 0;
	return line[quote + 4] == '"' || (line[quote + 4] & 0x80) ? 0 : line[quote + 4];
}

struct csv_header csv_header_find(const char *start, size_t len,
				  bool (*is_name)(void *, struct csv_field), void *userdata)
{
	struct search search = { ",;\t|", is_name, userdata };
	struct csv_header header = { .line = 1, .separator = ',' };
	size_t n_lines = 0, most = 0, end;
	unsigned long line = 1;
	char named[2] = "";

	for (size_t at = 0; at < len && n_lines < HEADER_LINES_MAX; at = end + 1, line++) {
		struct reading reading = { 0 };

		for (end = at; end < len && start[end] != '\n' && start[end] != '\r';)
			end++;
		if (!n_lines && !*named && (*named = separator_named(start + at, end - at)))
			search.separators = named;
		else
			reading = line_read_best(&search, start + at, end - at);
		end += end + 1 < len && start[end] == '\r' && start[end + 1] == '\n';
		if (!reading.n_fields)
			continue;
		/* One name alone, further down, may well be a value. */
		if (!n_lines || (reading.n_names > most && reading.n_names > 1)) {
			header = (struct csv_header){ at, line, reading.separator,
						      n_lines > 0 };
			most = reading.n_names;
		}
		n_lines++;
		if (reading.n_names > 1 && reading.n_names == reading.n_fields)
			break;
	}
	return header;
}

/* ---- writing ------------------------------------------------------------------------------
 */

void csv_write(FILE *file, const char *text, size_t len, bool is_quoted)
{
	/* Readers drop spaces around a field, and lines that have nothing else. */
	is_quoted = is_quoted || csv_trim((struct csv_field){ text, len, false }).len != len;
	for (size_t i = 0; i < len && !is_quoted; i++)
		is_quoted = strchr("\",;\t\r\n", text[i]) != NULL;
	if (!is_quoted) {
		(void)fwrite(text, 1, len, file);
		return;
	}
	(void)fputc('"', file);
	for (size_t i = 0; i < len; i++) {
		if (text[i] == '"')
			(void)fputc('"', file);
		(void)fputc(text[i], file);
	}
	(void)fputc('"', file);
}

bool csv_is_formula(const char *text, size_t len)
{
	while (len && *text == '\'')
		text++, len--;
	return len && strchr("=+-@\t\r", *text) != NULL;
}
