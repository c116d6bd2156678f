/* --browser: the cell http describes the sources' routes, and that becomes a client. */
#include "cmd.h"

#include "base/array.h"
#include "model/bundle.h"
#include "typescript/browser.h"

#include "http.cell.h"

#include <cell/cell.h>

/* SCHEMA as its cell would report it. A .proto file does not list its services. */
static int version_make(struct round *round, const struct codegen_schema *schema,
			struct http_version *ret_version)
{
	struct ops_schema_report *report = gen_take(sizeof *report);
	const char **services = NULL;
	struct bundle bundle;
	struct model model;
	int r = bundle_build(&bundle, schema, 1, &round->error)
			?: model_build(&model, &bundle, &round->error);

	if (r < 0)
		return r;
	for (size_t i = 0; i < model.n_services; i++)
		array_add(services, report->n_services, model.services[i]->full_name);
	if (!services)
		return cell_fail(&round->error, CELL_INVALID_ARGUMENT, "%s has no service",
				 schema->origin);
	report->services = services;
	report->file_descriptor_set = schema->file_descriptor_set;
	report->n_file_descriptor_set = schema->n_file_descriptor_set;
	*ret_version =
		(struct http_version){ .cell = *schema->cell ? schema->cell : schema->origin,
				       .schema = report };
	return 0;
}

int browser_update(struct round *round)
{
	struct http_version *versions = gen_take(round->n_schemas * sizeof *versions);
	const struct http_subject subject = { .versions = versions,
					      .n_versions = round->n_schemas };
	struct cell_call *call = command_call(round->command);
	struct codegen_file file = { .path = "client.ts" };
	struct code code = { .indent = "  " };
	struct http_document document;
	json_t *parsed;
	int r = 0;

	for (size_t i = 0; r == 0 && i < round->n_schemas; i++)
		r = version_make(round, &round->schemas[i], &versions[i]);
	if (r < 0)
		return r;
	r = http_describe(call, &subject, &document);
	if (r == CELL_ALREADY_EXISTS)
		return cell_fail(&round->error, r,
				 "two sources have the same route; make a client for each");
	if (r < 0)
		return cell_fail(&round->error, r, "--browser asks the cell http: %s",
				 cell_error(call)->text);
	parsed = json_loads(document.openapi, 0, NULL);
	if (!parsed)
		return cell_fail(&round->error, CELL_INTERNAL, "the cell http sent no JSON");
	browser_write(&code, parsed);
	json_decref(parsed);
	file.text = gen_printf("// " GENERATE_MARK "\n\n%s", code_text(&code));
	return output_update(round, &(struct codegen_output){ .files = &file, .n_files = 1 });
}
