#include "go.h"

/* go vet expects the standard library's signatures for methods with these names. */
#define STANDARD_METHODS                                                                     \
	"GobDecode GobEncode MarshalJSON MarshalXML ReadByte ReadRune UnmarshalJSON "        \
	"UnmarshalXML UnreadByte UnreadRune WriteByte"

/* One kind of call. In a signature, <In> and <Out> stand for the message types. */
struct shape {
	const char *name; /* the runtime has CallNAME and HandleNAME */
	const char *client, *server;
};

/* By whether the client streams, then whether the server does. */
static const struct shape shapes[2][2] = {
	[false][false] = {
		.name = "",
		.client = ", in <In>) (<Out>, error)",
		.server = ", in <In>) (<Out>, error)",
	},
	[false][true] = {
		.name = "ServerStream",
		.client = ", in <In>) (*cell.ServerStream[<Out>], error)",
		.server = ", in <In>, out cell.Sender[<Out>]) error",
	},
	[true][false] = {
		.name = "ClientStream",
		.client = ") (*cell.ClientStream[<In>, <Out>], error)",
		.server = ", in cell.Receiver[<In>]) (<Out>, error)",
	},
	[true][true] = {
		.name = "BidiStream",
		.client = ") (*cell.BidiStream[<In>, <Out>], error)",
		.server = ", in cell.Receiver[<In>], out cell.Sender[<Out>]) error",
	},
};

static const struct shape one_way = { .name = "OneWay", .client = ", in <In>) error" };

/* One method of the client. It is also one of the server, unless its shape is one_way. */
struct stub {
	const struct model_method *method;
	const struct shape *shape;
	const char *name, *doc;
	const char *variable; /* holds the cell.Method */
	const char *in, *out;
};

struct service {
	struct go_package *package;
	struct code *code;
	const struct model_service *model;
	struct stub *stubs;
	size_t n_stubs;
};

static const char *claim(const struct service *service, const char *prefix,
			 const char *suffix)
{
	return scope_claim(&service->package->scope,
			   gen_printf("%s%s%s", prefix, service->model->flat_name, suffix));
}

static const char *claim_private(const struct service *service, const char *suffix)
{
	return scope_claim(&service->package->scope,
			   gen_printf("%s%s", name_camel(service->model->flat_name), suffix));
}

/* One-way stubs come last, so that they take no name from a method of the schema. */
static void stubs_plan(struct service *service)
{
	struct scope scope = { .keywords = STANDARD_METHODS };
	size_t n = service->model->n_methods;

	service->stubs = gen_take(2 * n * sizeof *service->stubs);
	for (size_t i = 0; i < n; i++) {
		const struct model_method *method = &service->model->methods[i];
		const char *name = scope_claim(&scope, go_name(method->name));

		service->stubs[service->n_stubs++] = (struct stub){
			.method = method,
			.shape = &shapes[method->client_streams][method->server_streams],
			.name = name,
			.doc = method->doc,
			.variable = claim_private(service, gen_printf("%sMethod", name)),
			.in = go_type(service->package, method->in),
			.out = go_type(service->package, method->out),
		};
	}
	for (size_t i = 0; i < n; i++) {
		struct stub stub = service->stubs[i];

		if (!stub.method->is_one_way)
			continue;
		stub.shape = &one_way;
		stub.name = scope_claim(&scope, gen_printf("%sOneWay", stub.name));
		stub.doc = gen_printf("%s calls %s and does not wait for an answer.",
				      stub.name, service->stubs[i].name);
		service->stubs[service->n_stubs++] = stub;
	}
}

static const char *signature(const struct stub *stub, const char *pattern)
{
	return gen_printf("%s(ctx context.Context%s", stub->name,
			  code_replace(code_replace(pattern, "<In>", stub->in), "<Out>",
				       stub->out));
}

static void interface_emit(const struct service *service, const char *name, bool is_server)
{
	const struct model_service *model = service->model;
	struct code *code = service->code;

	go_comment_top(code,
		       gen_printf("%s %s the service %s.", name,
				  is_server ? "implements" : "calls", model->full_name),
		       model->doc, model->is_deprecated);
	code_open(code, "type %s interface {", name);
	for (size_t i = 0; i < (is_server ? model->n_methods : service->n_stubs); i++) {
		const struct stub *stub = &service->stubs[i];

		go_comment_member(code, stub->doc, stub->method->is_deprecated);
		code_line(code, "%s",
			  signature(stub,
				    is_server ? stub->shape->server : stub->shape->client));
	}
	code_close(code, "}");
}

static void stub_emit(struct code *code, const char *type, const struct stub *stub)
{
	code_blank(code, 1);
	code_open(code, "func (c %s) %s {", type, signature(stub, stub->shape->client));
	code_line(code, "return %s.Call%s(ctx, c.conn%s)", stub->variable, stub->shape->name,
		  stub->method->client_streams ? "" : ", in");
	code_close(code, "}");
}

static void client_emit(const struct service *service)
{
	const char *cell = claim(service, "", "Cell"), *name = claim(service, "", "Client");
	const char *constructor = claim(service, "New", "Client");
	const char *type = claim_private(service, "Client");
	struct code *code = service->code;

	code_blank(code, 1);
	code_line(code, "// %s is the usual name of the cell, for [cell.Open].", cell);
	code_line(code, "const %s = %s", cell, code_quote(service->model->cell));
	interface_emit(service, name, false);
	code_blank(code, 1);
	code_line(code, "// %s returns a client that makes its calls on conn.", constructor);
	code_open(code, "func %s(conn *cell.Conn) %s {", constructor, name);
	code_line(code, "return %s{conn}", type);
	code_close(code, "}");
	code_blank(code, 1);
	code_line(code, "type %s struct{ conn *cell.Conn }", type);
	for (size_t i = 0; i < service->n_stubs; i++)
		stub_emit(code, type, &service->stubs[i]);
}

static void handlers_emit(const struct service *service)
{
	code_open(service->code, "Handlers: []cell.Handler{");
	for (size_t i = 0; i < service->model->n_methods; i++) {
		const struct stub *stub = &service->stubs[i];

		code_line(service->code, "%s.Handle%s(server.%s),", stub->variable,
			  stub->shape->name, stub->name);
	}
	code_close(service->code, "},");
}

static void unimplemented_emit(const struct service *service, const char *server)
{
	const char *name = claim(service, "Unimplemented", "Server");
	struct code *code = service->code;

	code_blank(code, 1);
	code_line(code, "// %s answers every call with [cell.Unimplemented].", name);
	code_line(code, "// Embed it to implement a part of [%s].", server);
	code_line(code, "type %s struct{}", name);
	for (size_t i = 0; i < service->model->n_methods; i++) {
		const struct stub *stub = &service->stubs[i];

		code_blank(code, 1);
		code_open(code, "func (%s) %s {", name, signature(stub, stub->shape->server));
		code_line(
			code,
			"return %scell.Errorf(cell.Unimplemented, \"%s is not implemented\")",
			stub->method->server_streams ? "" : "nil, ", stub->method->name);
		code_close(code, "}");
	}
}

static void server_emit(const struct service *service, const char *schema)
{
	const char *name = claim(service, "", "Server");
	const char *constructor = claim(service, "New", "Service");
	struct code *code = service->code;

	interface_emit(service, name, true);
	unimplemented_emit(service, name);
	code_blank(code, 1);
	code_line(code, "// %s prepares server for [cell.Serve].", constructor);
	code_open(code, "func %s(server %s) cell.Service {", constructor, name);
	code_open(code, "return cell.Service{");
	code_line(code, "Name:   %s,", code_quote(service->model->full_name));
	code_line(code, "Schema: %s,", schema);
	if (service->model->n_methods)
		handlers_emit(service);
	code_close(code, "}");
	code_close(code, "}");
}

static void variable_emit(struct code *code, const struct stub *stub)
{
	const struct model_method *method = stub->method;

	code_blank(code, 1);
	code_open(code, "var %s = cell.NewMethod[%s, %s](", stub->variable, stub->in,
		  stub->out);
	code_line(code, "%s,", code_quote(method->full_name));
	code_line(code, "cell.MethodOptions{%s%s%s},",
		  method->channel ? gen_printf("Channel: %d", method->channel) : "",
		  method->channel && method->is_idempotent ? ", " : "",
		  method->is_idempotent ? "Idempotent: true" : "");
	code_close(code, ")");
}

void go_service_emit(struct go_package *package, struct code *code,
		     const struct model_service *service, const char *schema)
{
	struct service plan = { .package = package, .code = code, .model = service };

	stubs_plan(&plan);
	client_emit(&plan);
	server_emit(&plan, schema);
	for (size_t i = 0; i < service->n_methods; i++)
		variable_emit(code, &plan.stubs[i]);
}
