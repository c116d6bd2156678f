#include "locked.h"

#include "base/array.h"
#include "base/name.h"

#include <sodium.h>

/* Digits of a key in the name of a file. */
#define KEY_DIGITS 16

struct cells {
	struct locked_cell *items;
	size_t n;
};

/* The rest of TEXT, which may be NULL, if it starts with PREFIX; or NULL. */
static char *after(char *text, const char *prefix)
{
	return text && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix)
								  : NULL;
}

/* "FILE DECLARATION key=blake2b:… plan=blake2b:… reads=schema%20bank,…" */
static bool use_parse(char *line, struct cells *cells)
{
	enum { WORD_KEY = 2, WORD_READS = 4, N_WORDS };
	char *words[N_WORDS], *key, *rest;

	for (size_t i = 0; i < N_WORDS; i++)
		words[i] = strtok_r(i ? NULL : line, " \t", &rest);
	key = after(words[WORD_KEY], "key=blake2b:");
	if (!key || strspn(key, "0123456789abcdef") < KEY_DIGITS)
		return false;
	for (rest = after(words[WORD_READS], "reads="); rest;) {
		struct locked_cell cell = { .name = after(strsep(&rest, ","), "schema%20") };

		if (!cell.name)
			continue;
		if (!name_is_cell(cell.name))
			return false;
		cell.suffix = gen_printf("-%.*s.%s.schema", KEY_DIGITS, key, cell.name);
		array_add(cells->items, cells->n, cell);
	}
	return true;
}

int locked_cells_parse(char *text, const char *path, struct locked_cell **ret_cells,
		       size_t *ret_n, struct cell_error *err)
{
	char *first = strsep(&text, "\n");
	const char *rest = after(first, "cell-lock 2") ?: after(first, "cell-lock 1");
	struct cells cells = { 0 };

	if (!rest || rest[strspn(rest, " \t")])
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s:1: expected 'cell-lock 2'",
				 path);
	for (unsigned number = 2; text; number++) {
		char *line = strsep(&text, "\n"), *use = after(line, "use ");

		if (after(line, "<<<<<<<"))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%s:%u: merge conflict: run cell fetch", path,
					 number);
		if (use && !use_parse(use, &cells))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%s:%u: the line is damaged", path, number);
	}
	if (cells.n == 0)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s locks no cell; cell.schema.lock has the cells of cell::remote",
			path);
	*ret_cells = cells.items;
	*ret_n = cells.n;
	return 0;
}

char *locked_schema_find(const char *pack, const char *suffix)
{
	const char *at = strstr(pack, gen_printf("%s\n", suffix));
	char *text, *out;

	if (!at)
		return NULL;
	text = out = gen_take(strlen(at) + 1);
	/* Each line of a file starts with a tag and a tab. */
	for (at = strchr(at, '\n') + 1; at[strcspn(at, "\t\n")] == '\t';) {
		const char *line = strchr(at, '\t') + 1;

		at = strchrnul(line, '\n');
		at += *at != 0;
		out = mempcpy(out, line, (size_t)(at - line));
	}
	*out = 0;
	return text;
}

bool locked_schema_parse(const char *text, struct cell_arena *arena,
			 struct ops_schema_report *ret_report)
{
	const char *body = strchrnul(text, '\n'), *header;
	size_t len = strlen(body);
	uint8_t *bytes = gen_take(len), digest[crypto_generichash_BYTES];
	char hex[2 * sizeof digest + 1];

	if (sodium_base642bin(bytes, len, body, len, "\n ", &len, NULL,
			      sodium_base64_VARIANT_ORIGINAL) < 0)
		return false;
	(void)crypto_generichash(digest, sizeof digest, bytes, len, NULL, 0);
	header = gen_printf("cell-schema 1 blake2b:%s",
			    sodium_bin2hex(hex, sizeof hex, digest, sizeof digest));
	return strncmp(text, header, strlen(header)) == 0 &&
	       ops_schema_report_type.decode(ret_report, bytes, len, CELL_DECODE_BYTES_STAY,
					     arena, NULL) == 0;
}
