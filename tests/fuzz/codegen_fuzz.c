/*
 * The inputs of cell generate. As a descriptor set, any bytes are refused with a text, or
 * give UTF-8 in every language; their canonical form is stable. As text, they go through the
 * readers of imports, editions, locks and schema files.
 */
#include "codegen/model/bundle.h"
#include "codegen/edition/edition.h"
#include "codegen/generate.h"
#include "codegen/imports.h"
#include "codegen/languages.h"
#include "codegen/locked.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int on_stock(struct job *job, const struct stock *stock, struct cell_error *err)
{
	(void)job;
	(void)err;
	cell_assert(descriptor_unpack(descriptor_pack(&stock->set->base)));
	return 0;
}

static struct codegen_schema schema_of(struct blob set)
{
	return (struct codegen_schema){ .file_descriptor_set = set.bytes,
					.n_file_descriptor_set = set.len,
					.cell = "",
					.origin = "" };
}

/* No bytes if SET is refused. */
static struct blob canonical_of(struct blob set)
{
	const struct codegen_schema schema = schema_of(set);
	struct bundle bundle;
	struct model model;

	if (bundle_build(&bundle, &schema, 1, NULL) < 0 ||
	    model_build(&model, &bundle, NULL) < 0)
		return (struct blob){ 0 };
	return descriptor_set(&model, NULL);
}

static void language_try(const char *language, struct blob set)
{
	const struct codegen_schema schema = schema_of(set);
	const struct codegen_request request = {
		.language = language, .package = "", .schemas = &schema, .n_schemas = 1
	};
	struct codegen_output output = { 0 };
	struct cell_error err = { 0 };

	if (generate(&request, on_stock, &output, &err) < 0)
		cell_assert(err.text[0]);
	for (size_t i = 0; i < output.n_files; i++) {
		const char *text = output.files[i].text;

		cell_assert(cell_text_is_valid((const uint8_t *)text, strlen(text)));
	}
}

static void text_try(char *text)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct ops_schema_report report;
	struct locked_cell *cells;
	struct edition_file files[] = {
		{ "a", "a", text, NULL },
		{ "b", "b", gen_printf("edition = '2024'; import 'a'; %s", text), NULL },
	};
	size_t n = 0;

	(void)editions_lower(files, 2, "go", NULL);
	for (const char *at = text; import_next(&at);)
		continue;
	(void)locked_schema_parse(text, &arena, &report);
	(void)locked_cells_parse(text, "lock", &cells, &n, NULL);
	for (size_t i = 0; i < n; i++)
		cell_assert(!strchr(cells[i].suffix, '/'));
}

static int on_run(void *userdata)
{
	const struct blob *input = userdata;
	const struct blob once = canonical_of(*input), twice = canonical_of(once);

	text_try(memcpy(gen_take(input->len + 1), input->bytes, input->len));
	if (!once.bytes)
		return 0;
	cell_assert(twice.bytes && once.len == twice.len &&
		    memcmp(once.bytes, twice.bytes, once.len) == 0);
	for (size_t i = 0; languages[i]; i++)
		language_try(languages[i]->language, *input);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	(void)generate_run(on_run, &(struct blob){ data, size }, NULL);
	return 0;
}
