#include "render.h"

#include <cell/cell.h>
#include <cell/internal/csv.h>
#include <cell/internal/out.h>
#include <string.h>

/* Without it, Excel reads the file in a code page. */
#define UTF8_MARK "\xef\xbb\xbf"

struct writer {
	FILE *file;
	bool has_failed;
};

/* A text as it is, and another value as JSON. The caller's; NULL without memory. */
static char *text_of(const json_t *value)
{
	if (json_is_string(value))
		return strdup(json_string_value(value));
	return out_json_text(value ?: json_null(), false);
}

/* ---- text: no value can begin a line of its own, or steer a terminal ---- */

static void plain_put(struct writer *to, const char *before, const json_t *value)
{
	char *text = text_of(value);
	const size_t size = OUT_PLAIN_SIZE(text ? strlen(text) : 0);
	char *plain = malloc(size);

	if (text && plain)
		(void)fprintf(to->file, "%s%s", before, out_plain(plain, size, text));
	else
		to->has_failed = true;
	free(text);
	free(plain);
}

static void text_write(struct writer *to, const json_t *document)
{
	const json_t *assumption = json_object_get(document, "assumes");
	const char *key;
	json_t *item, *value;
	size_t i;

	plain_put(to, "", json_object_get(document, "subject"));
	if (json_is_true(json_object_get(document, "forgotten")))
		(void)fputs(" is forgotten", to->file);
	json_array_foreach(json_object_get(document, "missing"), i, item)
		plain_put(to, "\nmissing: ", item);
	if (assumption)
		plain_put(to, "\nassumes: ", assumption);
	json_array_foreach(json_object_get(document, "records"), i, item) {
		plain_put(to, "\n\n", json_object_get(item, "place"));
		plain_put(to, ", ", json_object_get(item, "id"));
		json_object_foreach(json_object_get(item, "values"), key, value) {
			json_auto_t *name = json_string(key);

			plain_put(to, "\n  ", name);
			plain_put(to, ": ", value);
		}
	}
	(void)fputc('\n', to->file);
}

/* ---- CSV: a line for each value ---- */

/* Whether a spreadsheet would run TEXT, or make a number or date of it, as of "01067". */
static bool needs_apostrophe(const char *text)
{
	text += strspn(text, "' \n");
	if (csv_is_formula(text, strlen(text)))
		return true;
	return strpbrk(text, "0123456789") && !text[strspn(text, "0123456789 .,:/+-eE%$()")];
}

static void field_put(struct writer *to, const json_t *value, const char *after)
{
	const bool is_text = json_is_string(value);
	json_auto_t *marked = NULL;
	char *text;

	if (is_text && needs_apostrophe(json_string_value(value)))
		value = marked = json_sprintf("'%s", json_string_value(value));
	text = value ? text_of(value) : NULL;
	to->has_failed |= !text;
	if (text && !json_is_null(value))
		csv_write(to->file, text, strlen(text), is_text);
	(void)fputs(after, to->file);
	free(text);
}

static void sheet_write(struct writer *to, const json_t *document)
{
	const json_t *assumption = json_object_get(document, "assumes");
	const char *key;
	json_t *item, *value;
	size_t i;

	(void)fputs(UTF8_MARK "place,id,name,value\r\n", to->file);
	json_array_foreach(json_object_get(document, "missing"), i, item) {
		(void)fputs("missing,,,", to->file);
		field_put(to, item, "\r\n");
	}
	if (assumption) {
		(void)fputs("assumes,,,", to->file);
		field_put(to, assumption, "\r\n");
	}
	json_array_foreach(json_object_get(document, "records"), i, item) {
		json_object_foreach(json_object_get(item, "values"), key, value) {
			json_auto_t *name = json_string(key);

			field_put(to, json_object_get(item, "place"), ",");
			field_put(to, json_object_get(item, "id"), ",");
			field_put(to, name, ",");
			field_put(to, value, "\r\n");
		}
	}
}

char *document_render(const json_t *document, enum security_format format)
{
	char *text = NULL;
	size_t len;
	struct writer to = { .file = open_memstream(&text, &len) };

	if (!to.file)
		return NULL;
	if (format == SECURITY_FORMAT_TEXT)
		text_write(&to, document);
	else if (format == SECURITY_FORMAT_CSV)
		sheet_write(&to, document);
	else
		to.has_failed = out_json(to.file, document, false) < 0;
	to.has_failed |= ferror(to.file) != 0;
	if (fclose(to.file) == 0 && !to.has_failed)
		return text;
	free(text);
	return NULL;
}
