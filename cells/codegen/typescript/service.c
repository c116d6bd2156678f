/* A service: its table of methods, its client, and the interface of its handlers. */
#include "typescript.h"

/* Members of the client and of every object. `then` would make a client look like a promise.
 */
static const char reserved_members[] =
	"close constructor hasOwnProperty isPrototypeOf "
	"propertyIsEnumerable then toLocaleString toString valueOf";

struct stubs {
	struct typescript *ts;
	const struct model_service *service;
	const char *table;  /* "greeterMethods" */
	const char **names; /* of the methods, in their order */
	struct scope members;
};

static const char *claim(struct typescript *ts, const char *stem, const char *suffix)
{
	return scope_claim(&ts->scope, gen_printf("%s%s", stem, suffix));
}

/* The type of a message to send, in which every field is optional. */
static const char *init_type(const struct typescript *ts, const struct model_message *message)
{
	return gen_printf("protobuf.MessageInitShape<typeof %s>",
			  ts->messages[message->index].schema);
}

static void write_method(struct typescript *ts, const char *name,
			 const struct model_method *method)
{
	const char *options =
		gen_printf("%s%s%s%s", method->client_streams ? ", clientStreams: true" : "",
			   method->server_streams ? ", serverStreams: true" : "",
			   method->is_idempotent ? ", idempotent: true" : "",
			   method->channel ? gen_printf(", channel: %u", method->channel)
					   : "");

	code_open(ts->code, "%s: cell.defineMethod(", name);
	code_line(ts->code, "\"%s\",", method->full_name);
	code_line(ts->code, "codec(%s),", ts->messages[method->in->index].schema);
	code_line(ts->code, "codec(%s),", ts->messages[method->out->index].schema);
	if (*options)
		code_line(ts->code, "{%s },", options + 1);
	code_close(ts->code, "),");
}

static void write_table(const struct stubs *stubs)
{
	struct code *code = stubs->ts->code;

	code_blank(code, 1);
	code_open(code, "const %s = {", stubs->table);
	for (size_t i = 0; i < stubs->service->n_methods; i++)
		write_method(stubs->ts, stubs->names[i], &stubs->service->methods[i]);
	code_close(code, "};");
}

/* The client's method NAME, which passes method I to the runtime's function VERB. */
static void write_stub(const struct stubs *stubs, size_t i, const char *name,
		       const char *verb, const char *result)
{
	const struct model_method *method = &stubs->service->methods[i];
	const char *in = init_type(stubs->ts, method->in);
	struct code *code = stubs->ts->code;

	code_open(code, "%s(", name);
	if (method->client_streams)
		code_line(code, "requests: cell.Source<%s>,", in);
	else
		code_line(code, "request: %s%s,", in,
			  method->in->n_fields == 0 ? " = {}" : "");
	code_line(code, "options?: cell.CallOptions,");
	code->depth--;
	code_open(code, "): %s {", result);
	code_line(code, "return this.#client.%s(%s.%s, %s, options);", verb, stubs->table,
		  stubs->names[i], method->client_streams ? "requests" : "request");
	code_close(code, "}");
	code_blank(code, 1);
}

static void write_stubs(struct stubs *stubs, size_t i)
{
	const struct model_method *method = &stubs->service->methods[i];
	const char *out = stubs->ts->messages[method->out->index].type;
	const char *note = method->is_deprecated ? "@deprecated" : "";
	const char *name = stubs->names[i];

	typescript_doc(stubs->ts->code, method->doc, note);
	if (method->server_streams)
		write_stub(stubs, i, name, "stream", gen_printf("cell.Stream<%s>", out));
	else
		write_stub(stubs, i, name, "call", gen_printf("Promise<%s>", out));
	if (!method->is_one_way)
		return;
	typescript_doc(stubs->ts->code,
		       gen_printf("Like %s(), but does not wait for the outcome.", name),
		       note);
	name = scope_claim(&stubs->members, gen_printf("%sOneWay", name_camel(method->name)));
	write_stub(stubs, i, name, "send", "Promise<void>");
}

static void write_client(struct stubs *stubs)
{
	const struct model_service *service = stubs->service;
	struct code *code = stubs->ts->code;

	code_blank(code, 1);
	typescript_doc(code,
		       code_paragraphs(gen_printf("Calls %s.", service->full_name),
				       service->doc),
		       service->is_deprecated ? "@deprecated" : "");
	code_open(code, "export class %s {", claim(stubs->ts, service->flat_name, "Client"));
	code_line(code,
		  "readonly #client: cell.Client;\n"
		  "\n"
		  "/** `target` is `cell` or `cell@node`. The first call connects. */\n"
		  "constructor(target = %s, options?: cell.ClientOptions) {\n"
		  "  this.#client = new cell.Client(target, options);\n"
		  "}",
		  code_quote(service->cell));
	code_blank(code, 1);
	for (size_t i = 0; i < service->n_methods; i++)
		write_stubs(stubs, i);
	code_line(code, "/** Closes the connection and cancels open calls. */\n"
			"close(): void {\n"
			"  this.#client.close();\n"
			"}");
	code_close(code, "}");
}

/* A property, because the compiler checks the parameters of a method less strictly. */
static void write_handler(struct typescript *ts, const char *name,
			  const struct model_method *method)
{
	code_blank(ts->code, 1);
	typescript_doc(ts->code, method->doc, "");
	code_open(ts->code, "%s: (", name);
	code_line(ts->code,
		  method->client_streams ? "requests: AsyncIterable<%s>," : "request: %s,",
		  ts->messages[method->in->index].type);
	code_line(ts->code, "context: cell.Context,");
	code_close(ts->code, ") => cell.%s<%s>;",
		   method->server_streams ? "Source" : "Awaitable",
		   init_type(ts, method->out));
}

static void write_handlers(const struct stubs *stubs, const char *name)
{
	const struct model_service *service = stubs->service;
	struct code *code = stubs->ts->code;

	code_blank(code, 1);
	typescript_doc(code,
		       code_paragraphs(gen_printf("Implements %s.", service->full_name),
				       service->doc),
		       "");
	if (service->n_methods == 0) {
		code_line(code, "export type %s = object;", name);
		return;
	}
	code_open(code, "export interface %s {", name);
	for (size_t i = 0; i < service->n_methods; i++)
		write_handler(stubs->ts, stubs->names[i], &service->methods[i]);
	code_close(code, "}");
}

static void write_unimplemented(const struct stubs *stubs, const char *handlers)
{
	const struct model_service *service = stubs->service;
	struct code *code = stubs->ts->code;

	code_blank(code, 1);
	code_line(code,
		  "/** Handlers that answer UNIMPLEMENTED. Spread them before yours. */");
	code_open(code, "export const %s: %s = {",
		  claim(stubs->ts, "unimplemented", handlers), handlers);
	for (size_t i = 0; i < service->n_methods; i++) {
		code_open(code, "%s() {", stubs->names[i]);
		code_line(code,
			  "throw new cell.CellError(cell.Status.UNIMPLEMENTED, "
			  "\"%s is not implemented\");",
			  service->methods[i].name);
		code_close(code, "},");
	}
	code_close(code, "};");
}

static void write_server(const struct stubs *stubs)
{
	const struct model_service *service = stubs->service;
	const char *handlers = claim(stubs->ts, service->flat_name, "Handlers");
	struct code *code = stubs->ts->code;

	write_handlers(stubs, handlers);
	write_unimplemented(stubs, handlers);
	code_blank(code, 1);
	code_line(code, "/** Makes a service for serve(). */");
	code_open(code, "export function %s(handlers: %s): cell.Service {",
		  claim(stubs->ts, gen_printf("create%s", service->flat_name), "Service"),
		  handlers);
	code_open(code, "return {");
	code_line(code, "name: \"%s\",", service->full_name);
	code_line(code, "descriptors,");
	code_line(code, "methods: %s,", stubs->table);
	code_line(code, "handlers,");
	code_close(code, "};");
	code_close(code, "}");
}

void typescript_service(struct typescript *ts, const struct model_service *service)
{
	struct stubs stubs = {
		.ts = ts,
		.service = service,
		.table = claim(ts, name_camel(service->flat_name), "Methods"),
		.names = gen_take(service->n_methods * sizeof *stubs.names),
		.members = { .keywords = reserved_members },
	};

	for (size_t i = 0; i < service->n_methods; i++)
		stubs.names[i] =
			scope_claim(&stubs.members, name_camel(service->methods[i].name));
	write_table(&stubs);
	write_client(&stubs);
	write_server(&stubs);
}
