/* --browser: the cell http describes the sources' routes, and that becomes a client. */
#include "cmd.h"

#include "base/array.h"
#include "disk.h"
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

/* ORIGIN names the document in messages. */
static int client_update(struct round *round, const char *openapi, const char *origin)
{
	json_auto_t *parsed = json_loads(openapi, 0, NULL);
	struct codegen_file file = { .path = "client.ts" };
	struct code code = { .indent = "  " };

	if (json_unpack(parsed, "{s:{s:{s:{}}}}", "components", "schemas", "Problem") < 0)
		return cell_fail(&round->error, CELL_INVALID_ARGUMENT,
				 "%s is not a document of `cell http openapi`", origin);
	browser_write(&code, parsed);
	file.text = gen_printf("// " GENERATE_MARK "\n\n%s", code_text(&code));
	return output_update(round, &(struct codegen_output){ .files = &file, .n_files = 1 });
}

int browser_update(struct round *round)
{
	struct http_version *versions = gen_take(round->n_schemas * sizeof *versions);
	const struct http_subject subject = { .versions = versions,
					      .n_versions = round->n_schemas };
	struct cell_call *call = command_call(round->command);
	struct http_document document;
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
	return client_update(round, document.openapi, "the reply of the cell http");
}

int browser_update_from(struct round *round, const char *path)
{
	char *text;

	watch_file(round, path);
	return disk_read_text(path, &text, &round->error) ?: client_update(round, text, path);
}
