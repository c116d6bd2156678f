/* Rows from CSV: cell/internal/csv.h has the format, here is what columns make of it. */
#include "import.h"

#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/csv.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The header lies within so many bytes. The widest table's takes half of them. */
#define START_SIZE 65536

/* Of a number, or of the length of a text, in a list. */
#define ITEM_HEAD_MAX 10

/* A field of the header that is no column's. */
enum { NO_COLUMN = -1, SKIPPED = -2 };

#define invalid(sheet, ...)                                                                  \
	command_fail((sheet)->table->command, CELL_INVALID_ARGUMENT, __VA_ARGS__)

struct db_sheet {
	const struct db_table *table;
	const struct opts_list *skip;
	const char *zone; /* of times that name none; or NULL */
	bool is_verbatim; /* an apostrophe before a formula is data */
	struct csv csv;
	struct csv_header header;
	int *columns;             /* of each field of the header; NO_COLUMN: it has no name */
	size_t n_fields, n_named; /* of the header: all, and up to the last with a name */
	bool is_spaced;           /* the header has spaces around its names */
	size_t n_first;           /* fields of the first row */
	unsigned long first_line;
	char mark;               /* the decimal one; 0: unknown */
	unsigned long mark_line; /* that proves it; 0: --decimal does */
	unsigned long
		doubt_line; /* the first with a number whose groups rest on that proof */
	char doubt[32], taken[32]; /* that number, and what was made of it */
};

static const char *mark_name(char mark)
{
	return mark == '.' ? "point" : "comma";
}

char db_decimal_mark(const char *word)
{
	if (strcmp(word, "point") == 0 || strcmp(word, ".") == 0)
		return '.';
	return strcmp(word, "comma") == 0 || strcmp(word, ",") == 0 ? ',' : 0;
}

/* 0, DB_SOURCE_END or an error. */
static int row_next(struct db_sheet *sheet)
{
	switch (csv_read(&sheet->csv)) {
	case CSV_ROW: return 0;
	case CSV_END: return DB_SOURCE_END;
	case CSV_OPEN_QUOTE: return invalid(sheet, "a quote is not closed");
	case CSV_AFTER_QUOTE: return invalid(sheet, "unexpected text after a closing quote");
	case CSV_NUL: return invalid(sheet, "the input has a NUL byte; it must be text");
	case CSV_TOO_LONG:
		return invalid(sheet, "the row is too long; is a quote not closed?");
	case CSV_UNREADABLE: return db_scratch_fail(sheet->table->command);
	case CSV_NO_MEMORY: break;
	}
	return command_fail(sheet->table->command, -ENOMEM, "no memory for a row");
}

/* Lives in the table's call. Aborts when there is no memory. */
static char *text_of(const struct db_sheet *sheet, struct csv_field field)
{
	char *text =
		cell_arena_strndup(cell_arena(sheet->table->call), field.text, field.len);

	if (!text)
		abort();
	return text;
}

/* Without spaces around it, also within quotes. */
static struct csv_field bare(struct csv_field field)
{
	field.is_quoted = false;
	return csv_trim(field);
}

/* ---- the header ---- */

static int folded(char c)
{
	return c == ' ' || c == '-' ? '_' : tolower((unsigned char)c);
}

/* "Unit Price" is like unit_price. */
static bool is_like(struct csv_field field, const char *name)
{
	for (size_t i = 0; i < field.len; i++) {
		if (folded(field.text[i]) != folded(name[i]))
			return false;
	}
	return !name[field.len];
}

/* The column with that name, or the only one with a like name; or NO_COLUMN, or SKIPPED. */
static int column_find(const struct db_sheet *sheet, struct csv_field field)
{
	const struct schema *schema = sheet->table->schema;
	int found = NO_COLUMN, n = 0;

	field = bare(field);
	for (size_t i = 0; i < sheet->skip->n; i++)
		if (is_like(field, sheet->skip->items[i]))
			return SKIPPED;
	for (size_t i = 0; i < schema->n_columns; i++) {
		const char *name = schema->columns[i].told->name;

		if (!is_like(field, name))
			continue;
		if (memcmp(field.text, name, field.len) == 0)
			return (int)i;
		found = (int)i;
		n++;
	}
	return n == 1 ? found : NO_COLUMN;
}

static bool is_name(void *sheet, struct csv_field field)
{
	return column_find(sheet, field) >= 0;
}

static int no_column(const struct db_sheet *sheet, struct csv_field field)
{
	struct command *command = sheet->table->command;
	const char *name = text_of(sheet, bare(field));

	if (!cell_text_is_valid((const uint8_t *)field.text, field.len))
		return db_not_utf8(command);
	return cell_wrap(&command->error, db_extra_column(sheet->table, name), "the header");
}

static int names_read(struct db_sheet *sheet)
{
	const struct schema *schema = sheet->table->schema;

	sheet->n_fields = sheet->csv.n_fields;
	sheet->columns = calloc(sheet->n_fields, sizeof *sheet->columns);
	if (!sheet->columns)
		return command_fail(sheet->table->command, -ENOMEM,
				    "no memory for the header");
	for (size_t i = 0; i < sheet->n_fields; i++) {
		struct csv_field field = sheet->csv.fields[i];
		int column = sheet->columns[i] = column_find(sheet, field);

		if (column == NO_COLUMN && !bare(field).len)
			continue;
		if (column == NO_COLUMN)
			return no_column(sheet, field);
		for (size_t k = 0; column != SKIPPED && k < i; k++)
			if (sheet->columns[k] == column)
				return invalid(sheet, "column '%s' appears twice",
					       schema->columns[column].told->name);
		sheet->is_spaced |= csv_trim(field).len != field.len;
		sheet->n_named = i + 1;
	}
	return 0;
}

/* Read the header's line, or return DB_SOURCE_END. */
static int header_read(struct db_sheet *sheet)
{
	if (fseeko(sheet->csv.file, (off_t)sheet->header.offset, SEEK_SET) < 0)
		return db_scratch_fail(sheet->table->command);
	sheet->csv.next_line = sheet->header.line;
	return row_next(sheet);
}

int db_sheet_rewind(struct db_sheet *sheet)
{
	int r = header_read(sheet);

	return r < 0 ? r : 0;
}

/* The column of field I, or NULL. */
static const struct schema_column *column_of(const struct db_sheet *sheet, size_t i)
{
	return i < sheet->n_fields && sheet->columns[i] >= 0
		       ? &sheet->table->schema->columns[sheet->columns[i]]
		       : NULL;
}

/* ---- numbers ---- */

static bool is_text(const struct table_column *column)
{
	return column->type == TABLE_COLUMN_TYPE_TEXT && !column->repeated;
}

static bool is_number(const struct table_column *column)
{
	enum value_kind kind = value_kind_of(column->type);

	return !column->repeated && column->type != TABLE_COLUMN_TYPE_ENUM &&
	       column->type != TABLE_COLUMN_TYPE_TIME &&
	       column->type != TABLE_COLUMN_TYPE_DATE &&
	       (kind == VALUE_INT || kind == VALUE_UINT || kind == VALUE_REAL ||
		kind == VALUE_DECIMAL);
}

/*
 * The first number that proves a decimal mark decides. Errors wait for the check of the rows.
 */
static void mark_find(struct db_sheet *sheet)
{
	struct cell_arena_mark start = cell_mark(sheet->table->call);

	while (!sheet->mark && csv_read(&sheet->csv) == CSV_ROW) {
		for (size_t i = 0; !sheet->mark && i < sheet->csv.n_fields; i++) {
			const struct schema_column *column = column_of(sheet, i);
			char mark;

			if (!column || !is_number(column->told))
				continue;
			mark = csv_number_mark(text_of(sheet, bare(sheet->csv.fields[i])));
			if (mark != '.' && mark != ',')
				continue;
			sheet->mark = mark;
			sheet->mark_line = sheet->csv.line;
		}
		cell_rewind(sheet->table->call, start);
	}
}

static int ambiguous(const struct db_sheet *sheet, const struct table_column *column,
		     const char *text)
{
	char with_point[16], with_comma[16]; /* it has a sign and six digits at most */

	(void)csv_number(with_point, text, '.', true);
	(void)csv_number(with_comma, text, ',', true);
	return invalid(
		sheet,
		"column '%s': '%s' is ambiguous: it is %s with --decimal point, and %s "
		"with --decimal comma",
		column->name, text, with_point, with_comma);
}

static int contradicts(const struct db_sheet *sheet, const struct table_column *column,
		       const char *text)
{
	if (!sheet->mark_line)
		return invalid(sheet,
			       "column '%s': '%.40s' is not a number with --decimal %s",
			       column->name, text, mark_name(sheet->mark));
	return invalid(
		sheet,
		"column '%s': '%.40s' does not fit the decimal %s of line %lu; write all "
		"numbers in one way",
		column->name, text, mark_name(sheet->mark), sheet->mark_line);
}

static int number_read(struct db_sheet *sheet, const struct table_column *column,
		       const char *text, struct value *ret)
{
	bool is_real = value_kind_of(column->type) == VALUE_REAL;
	bool has_fraction = is_real || column->type == TABLE_COLUMN_TYPE_DECIMAL;
	char *plain = cell_arena_alloc(cell_arena(sheet->table->call), strlen(text) + 2);
	char shown = csv_number_mark(text);

	if (!plain)
		return command_fail(sheet->table->command, -ENOMEM, "no memory for a row");
	if (is_real && db_real_from_name(text, &ret->real)) {
		ret->kind = VALUE_REAL;
		return 0;
	}
	/*
	 * Between commas, 1.299 is what `scan --csv` and most programs write for a fraction.
	 */
	if (shown == '?' && !sheet->mark &&
	    !(sheet->csv.separator == ',' && has_fraction && strchr(text, '.')))
		return ambiguous(sheet, column, text);
	if (!csv_number(plain, text, sheet->mark ? sheet->mark : '.', !has_fraction))
		return shown ? contradicts(sheet, column, text)
			     : db_value_parse(sheet->table, column, text, ret);
	if (shown == '?' && sheet->mark_line && !sheet->doubt_line &&
	    !strchr(text, sheet->mark)) {
		sheet->doubt_line = sheet->csv.line;
		(void)snprintf(sheet->doubt, sizeof sheet->doubt, "%s", text);
		(void)snprintf(sheet->taken, sizeof sheet->taken, "%s", plain);
	}
	return db_value_parse(sheet->table, column, plain, ret);
}

/* ---- rows ---- */

/* In any case. psql writes only the first letter. */
static bool is_word(const char *text, const char *word)
{
	return strcasecmp(text, word) == 0 || (folded(*text) == *word && !text[1]);
}

/* The word of COLUMN that TEXT is in another case, if there is just one. Else TEXT. */
static const char *word_of(const struct table_column *column, const char *text)
{
	const char *found = text;
	size_t n = 0;

	if (column->type == TABLE_COLUMN_TYPE_BOOL && is_word(text, "true"))
		return "true";
	if (column->type == TABLE_COLUMN_TYPE_BOOL && is_word(text, "false"))
		return "false";
	for (size_t i = 0; i < column->n_values; i++)
		if (strcasecmp(text, column->values[i].name) == 0) {
			found = column->values[i].name;
			n++;
		}
	return n == 1 ? found : text;
}

/* TEXT is not empty, or COLUMN is text. */
static int single_read(struct db_sheet *sheet, const struct table_column *column,
		       const char *text, struct value *ret)
{
	if (is_text(column))
		return db_text_parse(sheet->table, column, text, ret);
	if (column->type == TABLE_COLUMN_TYPE_TIME && !column->repeated)
		return db_time_parse(sheet->table, column, text, sheet->zone, ret);
	/* PostgreSQL writes bytes as \x00ff. */
	if (column->type == TABLE_COLUMN_TYPE_BYTES && starts_with(text, "\\x")) {
		text = cell_arena_printf(cell_arena(sheet->table->call), "0%s", text + 1);
		if (!text)
			return command_fail(sheet->table->command, -ENOMEM,
					    "no memory for a row");
	}
	if (value_kind_of(column->type) == VALUE_REAL && !column->repeated &&
	    db_real_from_name(text, &ret->real)) {
		ret->kind = VALUE_REAL;
		return 0;
	}
	return db_value_parse(sheet->table, column, word_of(column, text), ret);
}

/* Copy the item of an array at AT to OUT. Returns its end, or NULL if no list can have it. */
static const char *item_copy(const char *at, char *out)
{
	if (*at != '"') {
		const size_t len = strcspn(at, ",{}\"\\");

		*(char *)mempcpy(out, at, len) = '\0';
		if (!len || *out == ' ' || out[len - 1] == ' ' ||
		    strcasecmp(out, "NULL") == 0)
			return NULL;
		return at + len;
	}
	for (at++; *at && *at != '"'; at++) {
		at += *at == '\\' && at[1];
		*out++ = *at;
	}
	*out = '\0';
	return *at ? at + 1 : NULL;
}

/* An array as PostgreSQL writes it: {a,"b c"}. */
static int array_read(struct db_sheet *sheet, const struct table_column *column,
		      const char *text, struct value *ret)
{
	struct cell_arena *arena = cell_arena(sheet->table->call);
	const size_t size = strlen(text) + ITEM_HEAD_MAX;
	char *item = cell_arena_alloc(arena, size);
	uint8_t *encoded = cell_arena_alloc(arena, size);
	struct strbuf list = strbuf_new(arena);
	struct table_column one = *column;

	if (!item || !encoded)
		return command_fail(sheet->table->command, -ENOMEM, "no memory for a row");
	one.repeated = one.nullable = false;
	if (strcmp(text, "{}") == 0)
		return db_value_parse(sheet->table, column, "[]", ret);
	for (const char *at = text; strcmp(at, "}") != 0;) {
		struct value value;
		int r;

		at = item_copy(at + 1, item);
		if (!at || (*at != ',' && strcmp(at, "}") != 0))
			return invalid(
				sheet,
				"column '%s': '%.40s' is not an array of one dimension "
				"without NULLs",
				column->name, text);
		r = single_read(sheet, &one, item, &value);
		if (r < 0)
			return r;
		strbuf_add(&list, (const char *)encoded,
			   (size_t)(db_item_encode(one.type, &value, encoded) - encoded));
	}
	if (!strbuf_text(&list))
		return command_fail(sheet->table->command, -ENOMEM, "no memory for a row");
	*ret = (struct value){ .kind = VALUE_LIST,
			       .bytes = (const uint8_t *)list.text,
			       .len = list.len };
	return 0;
}

/* An empty field is NULL, or "" where there is no NULL. */
static int field_read(struct db_sheet *sheet, const struct schema_column *column,
		      struct csv_field field, struct value *ret)
{
	const struct table_column *declaration = column->told;
	const char *text = text_of(sheet, is_text(declaration) ? field : bare(field));

	if (column->computed)
		return 0;
	if (!cell_text_is_valid((const uint8_t *)field.text, field.len))
		return db_not_utf8(sheet->table->command);
	if (!*text && (!is_text(declaration) ||
		       (!field.is_quoted &&
			(declaration->nullable || column->fallback != SCHEMA_FALLBACK_NONE))))
		return 0;
	if (is_text(declaration))
		return db_text_parse(sheet->table, declaration,
				     text + (*text == '\'' && !sheet->is_verbatim &&
					     csv_is_formula(text, field.len)),
				     ret);
	if (is_number(declaration))
		return number_read(sheet, declaration, text, ret);
	if (declaration->repeated && *text == '{')
		return array_read(sheet, declaration, text, ret);
	return single_read(sheet, declaration, text, ret);
}

/* Spaces around text are data, unless the header or a value that is no text has some too. */
static bool is_spaced(const struct db_sheet *sheet)
{
	for (size_t i = 0; !sheet->is_spaced && i < sheet->csv.n_fields; i++) {
		struct csv_field field = sheet->csv.fields[i];

		if (column_of(sheet, i) && !is_text(column_of(sheet, i)->told) &&
		    csv_trim(field).len != field.len)
			return true;
	}
	return sheet->is_spaced;
}

/*
 * A separator within a value shifts the fields behind it. So rows may have more fields than
 * the header only if all do, and all of those are empty.
 */
static int width_check(struct db_sheet *sheet)
{
	size_t n = sheet->csv.n_fields;

	if (!sheet->n_first) {
		sheet->n_first = n;
		sheet->first_line = sheet->csv.line;
	}
	for (size_t i = 0; i < n && i < sheet->n_fields; i++)
		if (sheet->columns[i] == NO_COLUMN && bare(sheet->csv.fields[i]).len)
			return invalid(
				sheet,
				"field %zu has a value, but no name in the header; to leave it out, add: --skip ''",
				i + 1);
	for (size_t i = sheet->n_fields; i < n; i++)
		if (bare(sheet->csv.fields[i]).len || sheet->n_first <= sheet->n_fields)
			return invalid(
				sheet,
				"%zu fields, and the header has %zu; put quotes around "
				"a value that contains the separator",
				n, sheet->n_fields);
	if (sheet->n_first > sheet->n_fields && n != sheet->n_first)
		return invalid(sheet, "%zu fields, and line %lu has %zu", n,
			       sheet->first_line, sheet->n_first);
	if (n < sheet->n_named)
		return invalid(sheet, "%zu field%s, and the header has %zu", n,
			       n == 1 ? "" : "s", sheet->n_named);
	return 0;
}

int db_sheet_read(struct db_sheet *sheet, struct value *values)
{
	int r = row_next(sheet);
	bool trims;

	if (r == 0)
		r = width_check(sheet);
	trims = r == 0 && is_spaced(sheet);
	for (size_t i = 0; r == 0 && i < sheet->n_named; i++) {
		struct csv_field field = sheet->csv.fields[i];

		if (column_of(sheet, i))
			r = field_read(sheet, column_of(sheet, i),
				       trims ? csv_trim(field) : field,
				       &values[sheet->columns[i]]);
	}
	return r;
}

/* ---- the sheet ---- */

int db_sheet_open(struct db_sheet **ret, const struct db_table *table, FILE *file,
		  const struct options *options)
{
	static char start[START_SIZE];
	struct db_sheet *sheet = *ret = calloc(1, sizeof *sheet);
	int r;

	if (!sheet)
		return command_fail(table->command, -ENOMEM, "no memory for a row");
	sheet->table = table;
	sheet->skip = &options->skip;
	sheet->zone = options->zone;
	sheet->is_verbatim = options->verbatim;
	if (options->decimal)
		sheet->mark = db_decimal_mark(options->decimal);
	sheet->header =
		csv_header_find(start, fread(start, 1, sizeof start, file), is_name, sheet);
	csv_init(&sheet->csv, file, sheet->header.separator);
	r = header_read(sheet);
	if (r == 0)
		r = names_read(sheet);
	if (r == CELL_INVALID_ARGUMENT && !sheet->header.offset &&
	    (*start == '{' || *start == '['))
		return invalid(sheet, "this is no header; for JSON, leave out --csv");
	if (r == 0)
		mark_find(sheet);
	return r < 0 ? r : 0;
}

void db_sheet_close(struct db_sheet *sheet)
{
	if (!sheet)
		return;
	csv_deinit(&sheet->csv);
	free(sheet->columns);
	free(sheet);
}

void db_sheet_given(const struct db_sheet *sheet, bool *is_given)
{
	for (size_t i = 0; i < sheet->n_named; i++)
		if (sheet->columns[i] >= 0)
			is_given[sheet->columns[i]] = true;
}

uint64_t db_sheet_line(const struct db_sheet *sheet)
{
	return sheet->csv.line;
}

void db_sheet_tell(const struct db_sheet *sheet)
{
	const struct command *command = sheet->table->command;

	if (sheet->header.has_titles)
		command_note(command,
			     "the header is in line %lu; the lines above it are skipped",
			     sheet->header.line);
	if (sheet->n_first > sheet->n_fields)
		command_note(command, "the rows have more fields than the header; those are "
				      "empty, and are skipped");
	if (sheet->doubt_line)
		command_note(command,
			     "line %lu: '%s' is read as %s, as line %lu has a decimal %s",
			     sheet->doubt_line, sheet->doubt, sheet->taken, sheet->mark_line,
			     mark_name(sheet->mark));
}
