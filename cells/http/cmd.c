/* cell http: where the front door listens, and its routes. See cell-http(1). */
#include "http.cell.h"
#include "openapi/openapi.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>

/* Longer than an order may take. */
#define RENEW_MS 150000

#define SCHEMA_MAX_BYTES (16 << 20)

struct options {
	const char *schema;
};

static const struct opts_option openapi_options[] = {
	{ 0, "schema", OPTS_TEXT, offsetof(struct options, schema), .value = "FILE",
	  .help = "ask no node; read the schema that a program has written", .words = OPTS_FILE },
	{ 0 },
};

static const struct opts_argument one_cell[] = {
	{ "CELL", .help = "its name", .words = OPTS_CELL },
	{ 0 },
};

static const struct opts_argument any_cell[] = {
	{ "CELL", .help = "only those of this cell", .words = OPTS_CELL,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_command address_table = {
	.name = "address",
	.summary = "print the URL at which it listens",
};

static const struct opts_command routes_table = {
	.name = "routes",
	.summary = "list the routes",
	.arguments = any_cell,
};

static const struct opts_command openapi_table = {
	.name = "openapi",
	.summary = "print the OpenAPI document of the routes",
	.options = openapi_options,
	.arguments = any_cell,
};

static const struct opts_command add_table = {
	.name = "add",
	.summary = "serve the routes of a cell that runs on another node",
	.arguments = one_cell,
};

static const struct opts_command remove_table = {
	.name = "remove",
	.summary = "drop a cell's routes, until it starts here again",
	.arguments = one_cell,
};

static const struct opts_command sites_table = {
	.name = "sites",
	.summary = "list the host names, and their certificates",
};

static const struct opts_command renew_table = {
	.name = "renew",
	.summary = "order a host's certificate now",
	.arguments = (const struct opts_argument[]){ { "HOST", .help = "its name" }, { 0 } },
};

static const struct opts_command table = {
	.name = "cell http",
	.summary = "show the routes and the address of the node's front door",
	.text = "Without a command it lists the routes.",
	.examples =
		(const struct opts_example[]){
			{ "cell http routes", "what the web can reach" },
			{ "curl \"$(cell http address)/orders/7\"", "call a route" },
			{ 0 } },
	.commands = (const struct opts_command *const[]){ &address_table, &routes_table,
							  &openapi_table, &add_table,
							  &remove_table, &sites_table,
							  &renew_table, NULL },
	.stands_alone = true,
	.has_json = true,
};

static const struct show listing = {
	.rows = "routes",
	.columns = { { .key = "method" },
		     { "path", .style = OUT_BOLD },
		     { .key = "cell" },
		     { "handler", .may_shrink = true },
		     { "guard", .may_shrink = true } },
	.none = "there is no route; http-macros(7) says how a handler gets one",
};

static const struct show site_listing = {
	.rows = "sites",
	.columns = { { "host", .style = OUT_BOLD },
		     { "expires_ms", .as = SHOW_DAY, .none = "-" },
		     { "next_order_ms", "NEXT ORDER", .as = SHOW_DAY, .none = "-" },
		     { .key = "state" } },
	.none = "no route has a host; cell-site(7) says how it gets one",
};

/* The column of hosts shows only if a route has one. */
static int routes(struct command *command, const struct http_cell_name *name, bool adds)
{
	struct cell_call *call = command_call(command);
	struct http_route_list list;
	struct show shown = listing;
	size_t last = 0;
	int err = adds ? http_add(call, name, &list) : http_routes(call, name, &list);

	if (err)
		return err;
	if (name->cell && *name->cell)
		shown.none = "that cell has no route here; `cell http routes` lists all";
	while (shown.columns[last].key)
		last++;
	for (size_t i = 0; i < list.n_routes; i++)
		if (list.routes[i].n_hosts)
			shown.columns[last] = (struct show_column){ .key = "hosts" };
	return show_reply(command, &http_route_list_type, &list, &shown);
}

static int renew(struct command *command)
{
	const struct http_host_name name = { command_arg(command, 0) };
	int err = http_renew(cell_within_ms(command_call(command), RENEW_MS), &name);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s}", "host", name.host));
	command_note(command,
		     "%s has a new certificate; other servers use it within a minute",
		     name.host);
	return 0;
}

/* People get the first address alone, so that a shell can put it into a URL. */
static int address(struct command *command)
{
	struct http_addresses reply;
	int err = http_address(command_call(command), &reply);

	if (err || command->is_json)
		return err
			       ?: command_json(command, show_value(&http_addresses_type,
								   &reply, NULL));
	for (size_t i = 0; i < reply.n_urls; i++)
		if (i == 0)
			out_print(&command->out, OUT_PLAIN, "%s\n", reply.urls[i]);
		else
			command_note(command, "it also listens at %s", reply.urls[i]);
	return 0;
}

/* PATH has a reply of Ops.Schema. The document lives in ARENA. */
static int schema_describe(const char *path, struct cell_arena *arena, const char **ret_document,
		struct cell_error *err)
{
	struct ops_schema_report report;
	const struct http_version version = { .cell = "program", .schema = &report };
	const struct http_stored stored = { .n_versions = 1, .versions = &version };
	struct route_table *routes;
	char *bytes;
	size_t len;
	int r = path_read(path, SCHEMA_MAX_BYTES, arena, &bytes, &len, err);

	if (r < 0)
		return r;
	r = ops_schema_report_type.decode(&report, (const uint8_t *)bytes, len, 0, arena, err);
	if (r < 0)
		return cell_wrap(err, r, "%s is no schema", path);
	r = route_table_new(&routes, &stored, err);
	if (r < 0)
		return r;
	r = openapi_write(ret_document, routes, version.cell, arena, err);
	route_table_unref(routes);
	return r;
}

static int openapi(struct command *command, const struct options *o)
{
	const struct http_subject subject = { .cell = command_arg(command, 0) };
	struct http_document document;
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	int err;

	if (o->schema && subject.cell)
		return command_fail(command, CELL_INVALID_ARGUMENT, "give either CELL or --schema");
	if (o->schema)
		err = schema_describe(o->schema, &arena, &document.openapi, &command->error);
	else
		err = http_describe(command_call(command), &subject, &document);
	if (!err)
		out_print(&command->out, OUT_PLAIN, "%s\n", document.openapi);
	return err;
}

static int run(struct command *command, const struct options *o)
{
	const struct opts_command *verb = command->opts.command;
	const struct http_cell_name name = { command_arg(command, 0) };
	int err;

	if (verb == &address_table)
		return address(command);
	if (verb == &openapi_table)
		return openapi(command, o);
	if (verb == &sites_table)
		return show_method(command, &http_ref, &http_service, "Sites", NULL,
				   &site_listing);
	if (verb == &renew_table)
		return renew(command);
	if (verb != &remove_table)
		return routes(command, &name, verb == &add_table);
	err = http_remove(command_call(command), &name);
	if (!err && command->is_json)
		return command_json(command, json_pack("{s:s}", "cell", name.cell));
	if (!err)
		command_note(command, "%s has no route now", name.cell);
	return err;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	return command_end(&command, run(&command, &o));
}
