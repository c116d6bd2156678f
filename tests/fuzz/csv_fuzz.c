/*
 * A table that somebody saved: refused, or read; and written again it is the same.
 */
#include <cell/cell.h>
#include <cell/internal/csv.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_name(void *userdata, struct csv_field field)
{
	(void)userdata;
	return field.len == 2;
}

/* What it makes of a number, strtod() reads whole. */
static void number_check(const struct csv_field *field)
{
	char *plain = malloc(field->len + 2), *end;

	cell_assert(plain != NULL);
	if (csv_number(plain, field->text, csv_number_mark(field->text) == ',' ? ',' : '.',
		       field->len % 2)) {
		(void)strtod(plain, &end);
		cell_assert(*end == '\0');
	}
	free(plain);
}

static void write_row(FILE *file, const struct csv *csv)
{
	for (size_t i = 0; i < csv->n_fields; i++) {
		const struct csv_field *field = &csv->fields[i];

		cell_assert(field->text[field->len] == '\0' &&
			    strlen(field->text) == field->len);
		number_check(field);
		if (i)
			(void)fputc(',', file);
		csv_write(file, field->text, field->len, field->is_quoted);
	}
	(void)fputc('\n', file);
}

static bool is_same(const struct csv *a, const struct csv *b)
{
	for (size_t i = 0; i < a->n_fields && i < b->n_fields; i++)
		if (strcmp(a->fields[i].text, b->fields[i].text) != 0)
			return false;
	return a->n_fields == b->n_fields;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FILE *in = fmemopen((void *)(uintptr_t)data, size, "r"), *file;
	struct csv_header header;
	struct csv csv, again;
	size_t len = 0;
	char *text = NULL;

	if (!in)
		return 0; /* nothing in it */
	header = csv_header_find((const char *)data, size, is_name, NULL);
	cell_assert(header.offset <= size && header.separator != '\0');
	csv_init(&csv, in, header.separator);
	while (csv_read(&csv) == CSV_ROW) {
		file = open_memstream(&text, &len);
		cell_assert(file != NULL);
		write_row(file, &csv);
		fclose(file);
		file = fmemopen(text, len, "r");
		cell_assert(file != NULL);
		csv_init(&again, file, ',');
		cell_assert(csv_read(&again) == CSV_ROW && is_same(&csv, &again));
		cell_assert(csv_read(&again) == CSV_END);
		csv_deinit(&again);
		fclose(file);
		free(text);
		text = NULL;
	}
	csv_deinit(&csv);
	fclose(in);
	return 0;
}
