/* Rows as CSV: cell/internal/csv.h has the format, here is how columns are written. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/csv.h>
#include <cell/internal/table/value_json.h>
#include <stdlib.h>
#include <string.h>

/* "" is in quotes: without them it is NULL. */
static void text_write(const struct value *value)
{
	const char *text = (const char *)value->bytes;
	bool is_formula = csv_is_formula(text, value->len);
	char *escaped = is_formula ? malloc(value->len + 1) : NULL;

	if (!is_formula) {
		csv_write(stdout, text, value->len, value->len == 0);
		return;
	}
	if (!escaped)
		abort();
	escaped[0] = '\'';
	memcpy(escaped + 1, text, value->len);
	csv_write(stdout, escaped, value->len + 1, false);
	free(escaped);
}

static void bytes_write(const struct value *value)
{
	printf("0x");
	for (size_t i = 0; i < value->len; i++)
		printf("%02x", value->bytes[i]);
}

/* Numbers, names of enumerators and lists as in JSON, but without quotes of their own. */
static void other_write(const struct table_column *column, const struct value *value)
{
	json_t *json = value_to_json(column, value);
	char *text = json_is_string(json) ? strdup(json_string_value(json))
					  : out_json_text(json, false);

	if (!text)
		abort();
	csv_write(stdout, text, strlen(text), false);
	free(text);
	json_decref(json);
}

void db_sheet_begin(const struct db_table *table)
{
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const char *name = table->schema->columns[i].told->name;

		if (i)
			(void)fputc(',', stdout);
		/* A query's column can have any name. */
		text_write(&(struct value){ .bytes = (const uint8_t *)name,
					    .len = strlen(name) });
	}
	(void)fputc('\n', stdout);
}

void db_sheet_write(const struct db_table *table, const struct value *values)
{
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		if (i)
			(void)fputc(',', stdout);
		switch (values[i].kind) {
		case VALUE_NULL: break;
		case VALUE_TEXT: text_write(&values[i]); break;
		case VALUE_BYTES: bytes_write(&values[i]); break;
		default: other_write(table->schema->columns[i].told, &values[i]);
		}
	}
	(void)fputc('\n', stdout);
}
