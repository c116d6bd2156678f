/* A service: its description, two clients and four servicers, blocking and for asyncio. */
#include "python.h"

/* A method in one of the classes. */
struct stub {
	struct python_module *module;
	const struct model_method *method;
	const struct python_method *names;
	const char *in, *out;
	bool is_async;
};

static struct stub stub_of(struct python_module *module, const struct python_service *service,
			   size_t i, bool is_async)
{
	const struct model_method *method = &service->model->methods[i];

	return (struct stub){
		.module = module,
		.method = method,
		.names = &service->methods[i],
		.in = python_message_type(module, NULL, method->in),
		.out = python_message_type(module, NULL, method->out),
		.is_async = is_async,
	};
}

static void put_method_constant(const struct stub *stub)
{
	const struct model_method *method = stub->method;
	const char *type = python_runtime(stub->module, "Method");
	struct python_list arguments = { 0 };

	python_add(&arguments, code_quote(method->full_name));
	python_add(&arguments, stub->in);
	python_add(&arguments, stub->out);
	if (method->channel)
		python_add(&arguments, gen_printf("channel=%u", method->channel));
	if (method->client_streams)
		python_add(&arguments, "client_streams=True");
	if (method->server_streams)
		python_add(&arguments, "server_streams=True");
	if (method->is_idempotent)
		python_add(&arguments, "idempotent=True");
	python_put_list(stub->module->code,
			gen_printf("%s = %s(", stub->names->constant, type), &arguments, ")");
}

static void put_constants(struct python_module *module, const struct python_service *service)
{
	struct python_list handlers = { 0 };
	struct code *code = module->code;

	code_blank(code, 2);
	for (size_t i = 0; i < service->model->n_methods; i++) {
		struct stub stub = stub_of(module, service, i, false);

		put_method_constant(&stub);
		python_add(&handlers,
			   gen_printf("\"%s\": %s", stub.names->name, stub.names->constant));
	}
	code_open(code, "%s = %s(", service->constant, python_runtime(module, "Service"));
	code_line(code, "\"%s\",", service->model->full_name);
	code_line(code, "%s,", module->schema);
	python_put_list(code, "{", &handlers, "},");
	code_close(code, ")");
}

static const char *request_parameter(const struct stub *stub)
{
	const char *type;

	if (!stub->method->client_streams)
		return gen_printf("request: %s | None = None", stub->in);
	type = python_generic(stub->module, "Iterable", stub->in);
	if (stub->is_async)
		type = gen_printf("%s | %s", type,
				  python_generic(stub->module, "AsyncIterable", stub->in));
	return gen_printf("requests: %s%s", type,
			  stub->method->server_streams ? " | None = None" : "");
}

/* Add a parameter for each field of the request. Returns the entries of a dict of them. */
static struct python_list add_fields(const struct stub *stub, struct python_list *parameters)
{
	struct scope scope = { .keywords = PYTHON_KEYWORDS " request timeout metadata" };
	const struct model_message *in = stub->method->in;
	const char **names = stub->module->messages[in->index].fields;
	struct python_list entries = { 0 };

	for (size_t i = 0; i < in->n_fields; i++) {
		const struct model_field *field = &in->fields[i];
		const char *name = python_claim(&scope, names ? names[i] : field->name);

		python_add(parameters, python_parameter(stub->module, NULL, name, field));
		python_add(&entries, gen_printf("\"%s\": %s", field->name, name));
	}
	return entries;
}

static const char *result_type(const struct stub *stub)
{
	const char *prefix = python_runtime(stub->module, stub->is_async ? "Async" : "");

	if (!stub->method->server_streams)
		return stub->out;
	if (stub->method->client_streams)
		return gen_printf("%sDuplexStream[%s, %s]", prefix, stub->in, stub->out);
	return gen_printf("%sStream[%s]", prefix, stub->out);
}

/* The method of the runtime's client that makes the call. */
static const char *call_kind(const struct model_method *method)
{
	if (method->client_streams)
		return method->server_streams ? "_duplex_stream" : "_client_stream";
	return method->server_streams ? "_server_stream" : "_unary";
}

/* Write the call that starts with HEAD. FIELDS are the entries from add_fields(). */
static void put_call(const struct stub *stub, const char *head,
		     const struct python_list *fields)
{
	struct code *code = stub->module->code;
	struct python_list arguments = { 0 };

	python_add(&arguments, stub->names->constant);
	python_add(&arguments, stub->method->client_streams ? "requests" : "request");
	if (!stub->method->client_streams)
		python_add(&arguments, python_inner_list(code, "{", fields, "}"));
	python_add(&arguments, "timeout");
	python_add(&arguments, "metadata");
	python_put_list(code, head, &arguments, ")");
}

/* Start the client's method NAME. Returns the entries from add_fields(). */
static struct python_list open_stub(const struct stub *stub, const char *name,
				    const char *result)
{
	const char *def =
		stub->is_async && !stub->method->server_streams ? "async def" : "def";
	struct python_list parameters = { 0 }, fields = { 0 };
	struct python_module *module = stub->module;

	python_add(&parameters, "self");
	python_add(&parameters, request_parameter(stub));
	python_add(&parameters, "*");
	if (!stub->method->client_streams)
		fields = add_fields(stub, &parameters);
	python_add(&parameters,
		   gen_printf("timeout: %s | None = None", python_builtin(module, "float")));
	python_add(&parameters, gen_printf("metadata: %s | None = None",
					   python_runtime(module, "Metadata")));
	code_blank(module->code, 1);
	python_put_list(module->code, gen_printf("%s %s(", def, name), &parameters,
			gen_printf(") -> %s:", result));
	module->code->depth++;
	return fields;
}

static void put_stub(const struct stub *stub)
{
	const struct model_method *method = stub->method;
	const char *await = stub->is_async && !method->server_streams ? "await " : "";
	struct python_list fields = open_stub(stub, stub->names->name, result_type(stub));

	python_put_doc(stub->module->code, method->doc, method->is_deprecated);
	put_call(stub, gen_printf("return %sself.%s(", await, call_kind(method)), &fields);
	stub->module->code->depth--;
}

static void put_one_way_stub(const struct stub *stub)
{
	const char *doc =
		gen_printf("Like %s(), but the cell does not answer.", stub->names->name);
	struct python_list fields = open_stub(stub, stub->names->one_way, "None");

	python_put_doc(stub->module->code, doc, stub->method->is_deprecated);
	put_call(stub, stub->is_async ? "await self._one_way(" : "self._one_way(", &fields);
	stub->module->code->depth--;
}

static void open_handler(const struct stub *stub, const char *def)
{
	const struct model_method *method = stub->method;
	const char *iterator = stub->is_async ? "AsyncIterator" : "Iterator";
	const char *request = gen_printf("request: %s", stub->in), *result = stub->out;
	struct python_module *module = stub->module;
	struct python_list parameters = { 0 };
	struct code *code = module->code;

	if (method->client_streams)
		request = gen_printf("requests: %s",
				     python_generic(module, iterator, stub->in));
	if (method->server_streams)
		result = python_generic(module, iterator, stub->out);
	python_add(&parameters, "self");
	python_add(&parameters, request);
	python_add(&parameters, gen_printf("context: %s", python_runtime(module, "Context")));
	python_add(&parameters, "/");
	python_put_list(code, gen_printf("%s %s(", def, stub->names->name), &parameters,
			gen_printf(") -> %s:", result));
	code->depth++;
}

static void put_handler(const struct stub *stub)
{
	const struct model_method *method = stub->method;
	/* To a type checker, an async generator is a plain function that returns an iterator.
	 */
	const char *def = stub->is_async && !method->server_streams ? "async def" : "def";
	struct code *code = stub->module->code;

	code_blank(code, 1);
	code_line(code, "@%s", python_import(stub->module, "abc", "abstractmethod"));
	open_handler(stub, def);
	python_put_doc(code,
		       *method->doc ? method->doc : gen_printf("Handle %s.", method->name),
		       method->is_deprecated);
	code->depth--;
}

static void open_class(struct python_module *module, const struct model_service *service,
		       const char *name, const char *base, const char *summary)
{
	const char *doc = gen_printf("%s of %s.", summary, service->full_name);

	code_blank(module->code, 2);
	code_open(module->code, "class %s(%s):", name, python_runtime(module, base));
	python_put_doc(module->code, code_paragraphs(doc, service->doc),
		       service->is_deprecated);
	code_blank(module->code, 1);
}

static void put_client(struct python_module *module, const struct python_service *service,
		       bool is_async)
{
	open_class(module, service->model, service->client[is_async],
		   is_async ? "AsyncClient" : "Client",
		   is_async ? "An asyncio client" : "A blocking client");
	code_line(module->code, "_default_cell = %s", code_quote(service->model->cell));
	for (size_t i = 0; i < service->model->n_methods; i++) {
		struct stub stub = stub_of(module, service, i, is_async);

		put_stub(&stub);
		if (stub.names->one_way)
			put_one_way_stub(&stub);
	}
	module->code->depth--;
}

static void put_servicer(struct python_module *module, const struct python_service *service,
			 bool is_async)
{
	open_class(module, service->model, service->servicer[is_async], "Servicer",
		   is_async ? "The async handlers" : "The plain handlers");
	code_line(module->code, "_cell_service = %s", service->constant);
	for (size_t i = 0; i < service->model->n_methods; i++) {
		struct stub stub = stub_of(module, service, i, is_async);

		put_handler(&stub);
	}
	module->code->depth--;
}

static void put_refusal(const struct stub *stub)
{
	const char *error = python_runtime(stub->module, "UnimplementedError");
	struct code *code = stub->module->code;
	struct python_list text = { 0 };

	python_add(&text, gen_printf("\"%s is not implemented\"", stub->method->name));
	code_blank(code, 1);
	open_handler(stub, stub->is_async ? "async def" : "def");
	python_put_list(code, gen_printf("raise %s(", error), &text, ")");
	if (stub->is_async && stub->method->server_streams)
		code_line(code, "yield  # makes this an async generator");
	code->depth--;
}

static void put_unimplemented(struct python_module *module,
			      const struct python_service *service, bool is_async)
{
	struct python_list base = { 0 };
	struct code *code = module->code;

	python_add(&base, service->servicer[is_async]);
	code_blank(code, 2);
	python_put_list(code, gen_printf("class %s(", service->unimplemented[is_async]),
			&base, "):");
	code->depth++;
	python_put_doc(code, "Each handler that you do not override answers UNIMPLEMENTED.",
		       false);
	for (size_t i = 0; i < service->model->n_methods; i++) {
		struct stub stub = stub_of(module, service, i, is_async);

		put_refusal(&stub);
	}
	code->depth--;
}

void python_put_service(struct python_module *module, const struct python_service *service)
{
	put_constants(module, service);
	put_client(module, service, false);
	put_client(module, service, true);
	put_servicer(module, service, false);
	put_servicer(module, service, true);
	put_unimplemented(module, service, false);
	put_unimplemented(module, service, true);
}
