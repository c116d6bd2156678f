/* A service, as two clients and two server traits. */
#include "rust.h"

#include <string.h>

#define WIDTH 100

struct rpc {
	const struct model_method *method;
	const char *name;
	const char *one_way; /* the name of the one-way stub, or NULL */
	const char *constant;
	const char *in, *out;
	const char *shape; /* the runtime's function for this kind of call */
	bool has_request;  /* it takes one request, which is not empty */
};

struct stubs {
	struct rust *rust;
	struct code *code;
	const struct model_service *service;
	const char *trait;
	bool is_base; /* the trait's handlers answer UNIMPLEMENTED by default */
	struct rpc *rpcs;
};

static struct rpc *rpcs_of(struct rust *rust, const struct model_service *service)
{
	static const char *const shapes[2][2] = { { "unary", "server_stream" },
						  { "client_stream", "bidirectional" } };
	struct scope names = {
		.keywords = "clone default from into into_service named new try_into with"
	};
	struct rpc *rpcs = gen_take(service->n_methods * sizeof *rpcs);

	for (size_t i = 0; i < service->n_methods; i++) {
		const struct model_method *method = &service->methods[i];
		const char *constant = gen_printf("%s_%s", service->flat_name, method->name);
		const char *in = rust->messages[method->in->index];

		rpcs[i] = (struct rpc){
			.method = method,
			.name = rust_member(&names, method->name),
			.constant = scope_claim(&rust->values, name_upper(constant)),
			.in = in,
			.out = rust->messages[method->out->index],
			.shape = shapes[method->client_streams][method->server_streams],
			.has_request = !method->client_streams && strcmp(in, "()") != 0,
		};
	}
	for (size_t i = 0; i < service->n_methods; i++)
		if (service->methods[i].is_one_way)
			rpcs[i].one_way =
				rust_member(&names, gen_printf("%s_one_way",
							       service->methods[i].name));
	return rpcs;
}

static const char *runtime(const struct stubs *stubs, const char *name)
{
	return rust_path(stubs->rust, gen_printf("cell_runtime::%s", name));
}

static const char *client_type(const struct stubs *stubs, bool is_blocking, const char *name)
{
	return is_blocking ? gen_printf("blocking::%s", name) : runtime(stubs, name);
}

/* Write HEAD(&self PARAMETERS) -> TAIL, on one line if it fits. */
static void signature(struct code *code, const char *head, const char *parameters,
		      const char *tail)
{
	const char *line = gen_printf("%s(&self%s) -> %s", head, parameters, tail);

	if (code_fits(code, line, WIDTH)) {
		code_line(code, "%s", line);
		return;
	}
	code_open(code, "%s(", head);
	code_line(code, "&self%s,", code_replace(parameters, ", ", ",\n"));
	code_close(code, ") -> %s", tail);
}

static void method_constant(const struct stubs *stubs, const struct rpc *rpc)
{
	const struct model_method *method = rpc->method;
	const char *type = runtime(stubs, "Method");
	const char *head = gen_printf("const %s: %s =", rpc->constant, type);
	const char *value =
		gen_printf("%s::new(\"%s\")%s%s;", type, method->full_name,
			   method->channel ? gen_printf(".channel(%u)", method->channel) : "",
			   method->is_idempotent ? ".idempotent()" : "");
	bool fits = code_fits(stubs->code, gen_printf("%s %s", head, value), WIDTH);

	code_line(stubs->code, "%s%s%s", head, fits ? " " : "\n    ", value);
}

static const char *call_result(const struct stubs *stubs, const struct rpc *rpc,
			       bool is_blocking)
{
	const char *receiver =
		gen_printf("%s<%s>", client_type(stubs, is_blocking, "Receiver"), rpc->out);

	if (!rpc->method->client_streams)
		return rpc->method->server_streams ? receiver : rpc->out;
	if (rpc->method->server_streams)
		return gen_printf("(%s<%s>, %s)", client_type(stubs, is_blocking, "Sender"),
				  rpc->in, receiver);
	return gen_printf("%s<%s, %s>", client_type(stubs, is_blocking, "Upload"), rpc->in,
			  rpc->out);
}

static void stub(const struct stubs *stubs, const struct rpc *rpc, const char *doc,
		 bool is_blocking)
{
	const char *argument = rpc->has_request ? ", request" : ", ()";
	struct code *code = stubs->code;

	code_blank(code, 1);
	rust_doc(code, doc, rpc->method->is_deprecated);
	signature(code, gen_printf("pub %sfn %s", is_blocking ? "" : "async ", rpc->name),
		  rpc->has_request ? gen_printf(", request: %s", rpc->in) : "",
		  gen_printf("%s<%s> {", runtime(stubs, "Result"),
			     call_result(stubs, rpc, is_blocking)));
	code_line(code, "    self.0.%s(%s%s)%s\n}", rpc->shape, rpc->constant,
		  rpc->method->client_streams ? "" : argument, is_blocking ? "" : ".await");
}

static void one_way_stub(const struct stubs *stubs, struct rpc rpc, bool is_blocking)
{
	const char *doc = gen_printf("Sends `%s` and expects no answer.", rpc.method->name);

	rpc.name = rpc.one_way;
	rpc.shape = "one_way";
	stub(stubs, &rpc, doc, is_blocking);
}

static void constructors(const struct stubs *stubs, const char *inner)
{
	const char *cell = rust_quote(stubs->service->cell);

	code_line(stubs->code,
		  "/// A client for the cell %s. It connects at the first call.\n"
		  "pub fn new() -> Self {\n"
		  "    Self::named(%s)\n"
		  "}\n\n"
		  "/// A client for another cell with this service: `cell` or `cell@node`.\n"
		  "pub fn named(cell: &str) -> Self {\n"
		  "    Self(%s::new(cell))\n"
		  "}\n\n"
		  "/// A client with the same connection and other options.\n"
		  "#[must_use]\n"
		  "pub fn with(&self, options: %s) -> Self {\n"
		  "    Self(self.0.with(options))\n"
		  "}",
		  cell, cell, inner, runtime(stubs, "Options"));
}

static void conversions(const struct stubs *stubs, const char *name, const char *inner)
{
	code_blank(stubs->code, 1);
	code_line(stubs->code,
		  "impl %s for %s {\n"
		  "    fn default() -> Self {\n"
		  "        Self::new()\n"
		  "    }\n"
		  "}\n\n"
		  "impl %s<%s> for %s {\n"
		  "    fn from(client: %s) -> Self {\n"
		  "        Self(client)\n"
		  "    }\n"
		  "}",
		  rust_path(stubs->rust, "std::default::Default"), name,
		  rust_path(stubs->rust, "std::convert::From"), inner, name, inner);
}

static void service_doc(const struct stubs *stubs, const char *role)
{
	const struct model_service *service = stubs->service;
	const char *summary = gen_printf("%s of `%s`.", role, service->full_name);

	code_blank(stubs->code, 1);
	rust_doc(stubs->code, code_paragraphs(summary, service->doc), service->is_deprecated);
}

static void client(const struct stubs *stubs, bool is_blocking)
{
	const char *wanted = gen_printf("%s%sClient", stubs->service->flat_name,
					is_blocking ? "Blocking" : "");
	const char *name = scope_claim(&stubs->rust->types, wanted);
	const char *inner = client_type(stubs, is_blocking, "Client");
	struct code *code = stubs->code;

	service_doc(stubs, is_blocking ? "A blocking client" : "An asynchronous client");
	code_line(code, "#[derive(Clone, Debug)]");
	code_line(code, "pub struct %s(%s);", name, inner);
	code_blank(code, 1);
	code_open(code, "impl %s {", name);
	constructors(stubs, inner);
	for (size_t i = 0; i < stubs->service->n_methods; i++) {
		const struct rpc *rpc = &stubs->rpcs[i];

		stub(stubs, rpc, rpc->method->doc, is_blocking);
		if (rpc->one_way)
			one_way_stub(stubs, *rpc, is_blocking);
	}
	code_close(code, "}");
	conversions(stubs, name, inner);
}

static void handler(const struct stubs *stubs, const struct rpc *rpc)
{
	const struct model_method *method = rpc->method;
	const char *in = "", *out = "";

	if (rpc->has_request)
		in = gen_printf(", request: %s", rpc->in);
	if (method->client_streams)
		in = gen_printf(", requests: %s<%s>", runtime(stubs, "Receiver"), rpc->in);
	if (method->server_streams)
		out = gen_printf(", replies: %s<%s>", runtime(stubs, "Sender"), rpc->out);
	code_blank(stubs->code, 1);
	rust_doc(stubs->code, method->doc, false);
	signature(stubs->code, gen_printf("fn %s", rpc->name),
		  gen_printf(", context: %s%s%s", runtime(stubs, "Context"), in, out),
		  gen_printf("impl %s<Output = %s<%s>> + %s%s",
			     rust_path(stubs->rust, "std::future::Future"),
			     runtime(stubs, "Result"),
			     method->server_streams ? "()" : rpc->out,
			     rust_path(stubs->rust, "std::marker::Send"),
			     stubs->is_base ? " {" : ";"));
	if (stubs->is_base)
		code_line(stubs->code,
			  "    let status = cell_runtime::Status::Unimplemented;\n"
			  "    let error = cell_runtime::Error::new(status, "
			  "\"%s is not implemented\");\n"
			  "    std::future::ready(%s(error))\n"
			  "}",
			  method->name, rust_path(stubs->rust, "std::result::Result::Err"));
}

static void binding(const struct stubs *stubs, const struct rpc *rpc)
{
	const char *request = rpc->has_request ? ", request" : "";
	const char *in = rpc->method->client_streams ? ", requests" : request;
	const char *out = rpc->method->server_streams ? ", replies" : "";

	code_open(stubs->code, ".%s(%s, |this, context%s%s| async move {", rpc->shape,
		  rpc->constant, *in ? in : ", ()", out);
	code_line(stubs->code, "%s::%s(&*this, context%s%s).await", stubs->trait, rpc->name,
		  in, out);
	code_close(stubs->code, "})");
}

static void into_service(const struct stubs *stubs)
{
	const struct model_service *service = stubs->service;
	const char *type = runtime(stubs, "Service");
	struct code *code = stubs->code;

	code_blank(code, 1);
	code_line(code, "/// Wraps these handlers for [`cell_runtime::Server::service`].");
	code_open(code, "fn into_service(self) -> %s<Self> {", type);
	code_open(code, "%s::new(\"%s\", %s, self)", type, service->full_name,
		  stubs->rust->schemas[service->file->index]);
	for (size_t i = 0; i < service->n_methods; i++)
		binding(stubs, &stubs->rpcs[i]);
	code->depth--;
	code_close(code, "}");
}

static void server_trait(const struct stubs *stubs)
{
	service_doc(stubs, stubs->is_base ? "The optional handlers" : "The handlers");
	if (stubs->is_base)
		code_line(stubs->code, "#[allow(unused_variables)]");
	code_open(stubs->code, "pub trait %s: %s + %s + %s + 'static {", stubs->trait,
		  rust_path(stubs->rust, "std::marker::Sized"),
		  rust_path(stubs->rust, "std::marker::Send"),
		  rust_path(stubs->rust, "std::marker::Sync"));
	for (size_t i = 0; i < stubs->service->n_methods; i++)
		handler(stubs, &stubs->rpcs[i]);
	into_service(stubs);
	code_close(stubs->code, "}");
}

void rust_service(struct rust *rust, const struct model_service *service, const char *trait)
{
	struct stubs stubs = {
		.rust = rust,
		.code = rust->code,
		.service = service,
		.trait = trait,
		.rpcs = rpcs_of(rust, service),
	};

	code_blank(rust->code, 1);
	for (size_t i = 0; i < service->n_methods; i++)
		method_constant(&stubs, &stubs.rpcs[i]);
	client(&stubs, false);
	client(&stubs, true);
	server_trait(&stubs);
	stubs.trait = scope_claim(&rust->types, gen_printf("%sBase", service->flat_name));
	stubs.is_base = true;
	server_trait(&stubs);
}
