/* The classes of a service: GreeterClient, GreeterServer, GreeterImplBase, GreeterMethods. */
#include "java.h"

#include <string.h>

#define WIDTH 100

/* A string constant holds at most 65535 bytes. Base64 makes 56000 of these. */
#define LITERAL_BYTES 42000

#define TAKEN_METHODS                                                                        \
	JAVA_KEYWORDS " yield bind close clone equals finalize getClass "                    \
		      "hashCode toString"

/* Object has these without parameters. So has the stub of a method that sends a stream. */
#define TAKEN_STREAM_METHODS "notify notifyAll wait"

struct kind {
	const char *constant; /* of Method.Kind */
	const char *function; /* of Service; for streams also of Client */
};

/* The Java names of one method. */
struct stub {
	const struct model_method *method;
	const struct kind *kind;
	const char *name, *async_name, *one_way_name, *constant;
};

struct stubs {
	const struct model_service *service;
	const char *table;  /* the class with the constants */
	const char *server; /* the interface */
	struct stub *all;
};

/* One way to call a method. */
struct variant {
	const char *name, *result, *function, *note;
};

static const struct kind kinds[2][2] = {
	{ { "UNARY", "unary" }, { "SERVER_STREAM", "serverStream" } },
	{ { "CLIENT_STREAM", "clientStream" }, { "BIDI_STREAM", "bidiStream" } },
};

static struct stub *name_stubs(const struct java_package *package,
			       const struct model_service *service)
{
	struct stub *stubs = gen_take((service->n_methods + 1) * sizeof *stubs);
	struct scope names = { .keywords = TAKEN_METHODS }, constants = { 0 };

	for (size_t i = 0; i < service->n_methods; i++) {
		const struct model_method *method = &service->methods[i];
		const char *name = name_camel(method->name);

		if (method->client_streams)
			name = name_escape(name, TAKEN_STREAM_METHODS);
		stubs[i].method = method;
		stubs[i].kind = &kinds[method->client_streams][method->server_streams];
		stubs[i].name = scope_claim(&names, name);
		/* A constant would hide a class of the same name. */
		do
			stubs[i].constant = scope_claim(&constants, name_upper(method->name));
		while (scope_has(&package->classes, stubs[i].constant));
	}
	/* Derived names come second: the schema's own names stay as they are. */
	for (size_t i = 0; i < service->n_methods; i++) {
		const char *name = name_camel(service->methods[i].name);

		stubs[i].async_name = scope_claim(&names, gen_printf("%sAsync", name));
		stubs[i].one_way_name = scope_claim(&names, gen_printf("%sOneWay", name));
	}
	return stubs;
}

/* "HEAD(TAIL", on two lines if it is too long for one. */
static const char *wrapped(const struct code *code, const char *head, const char *tail)
{
	const char *line = gen_printf("%s(%s", head, tail);

	return code_fits(code, line, WIDTH) ? line : gen_printf("%s(\n    %s", head, tail);
}

static const char *generic(struct java_source *source, enum java_class which, const char *of)
{
	return gen_printf("%s<%s>", java_use(source, which), of);
}

/* Write a public method or constructor that has one statement. */
static void write_member(struct code *code, const char *head, const char *parameters,
			 const char *statement)
{
	code_open(code, "%s",
		  wrapped(code, gen_printf("public %s", head),
			  gen_printf("%s) {", parameters)));
	code_line(code, "%s;", statement);
	code_close(code, "}");
}

static void write_constant(struct java_source *source, const struct stub *stub)
{
	const struct model_method *method = stub->method;
	const char *in = java_type(source, method->in), *out = java_type(source, method->out);
	const char *type = java_use(source, JAVA_METHOD);
	struct code *code = &source->code;

	code_line(code, "static final %s<%s, %s> %s =", type, in, out, stub->constant);
	code_line(code, "    new %s<>(", type);
	code->depth += 4;
	code_line(code, "\"%s\",", method->full_name);
	code_line(code, "%s.Kind.%s,", type, stub->kind->constant);
	code_line(code, "/* channel= */ %u,", method->channel);
	code_line(code, "/* idempotent= */ %s,", method->is_idempotent ? "true" : "false");
	code_line(code, "%s.parser(),\n%s.parser());", in, out);
	code->depth -= 4;
	code_blank(code, 1);
}

static void write_schema(struct java_source *source, const struct model_file *file)
{
	struct blob set = descriptor_set(source->package->job->model, file);
	const char *bytes = java_use(source, JAVA_BYTE_STRING),
		   *string = java_use(source, JAVA_STRING);
	struct code *code = &source->code;

	java_doc(source, "", "Returns the FileDescriptorSet, with comments.", false);
	code_open(code, "static %s schema() {", bytes);
	code_open(code, "%s[] parts = {", string);
	for (size_t at = 0; at < set.len; at += LITERAL_BYTES) {
		size_t left = set.len - at;
		struct blob part = { set.bytes + at,
				     left < LITERAL_BYTES ? left : LITERAL_BYTES };

		code_line(code, "\"\"\"");
		code_chunks(code, "", blob_base64(part), 92, "");
		code_line(code, "\"\"\",");
	}
	code_close(code, "};");
	code_line(code,
		  "return %s.copyFrom(%s.getMimeDecoder().decode(%s.join(\"\", parts)));",
		  bytes, java_use(source, JAVA_BASE64), string);
	code_close(code, "}");
}

static void write_table(struct java_source *source, const struct stubs *stubs,
			const char *name)
{
	const struct model_service *service = stubs->service;
	struct code *code = &source->code;

	java_doc(source, "", gen_printf("The methods of {@code %s}.", service->full_name),
		 false);
	code_open(code, "final class %s {", name);
	for (size_t i = 0; i < service->n_methods; i++)
		write_constant(source, &stubs->all[i]);
	code_line(code, "private %s() {}", name);
	write_schema(source, service->file);
	code_close(code, "}");
}

/* Write two overloads: without and with options. */
static void write_variant(struct java_source *source, const char *table,
			  const struct stub *stub, struct variant variant)
{
	const struct model_method *method = stub->method;
	const char *options = java_use(source, JAVA_CALL_OPTIONS);
	const char *head = gen_printf("%s %s", variant.result, variant.name);
	const char *verb = strcmp(variant.result, "void") == 0 ? "" : "return ";
	const char *parameter = "", *argument = "";

	if (!method->client_streams) {
		parameter = gen_printf("%s request", java_type(source, method->in));
		argument = "request, ";
	}
	java_doc(source, method->doc, variant.note, method->is_deprecated);
	write_member(&source->code, head, parameter,
		     gen_printf("%s%s(%s%s.DEFAULT)", verb, variant.name, argument, options));
	java_doc(source, method->doc, variant.note, method->is_deprecated);
	write_member(&source->code, head,
		     gen_printf("%s%s%s options", parameter, *parameter ? ", " : "", options),
		     gen_printf("%sclient.%s(%s.%s, %soptions)", verb, variant.function,
				table, stub->constant, argument));
}

static const char *stream_type(struct java_source *source, const struct model_method *method)
{
	const char *out = java_type(source, method->out);

	if (!method->client_streams)
		return generic(source, JAVA_SERVER_STREAM, out);
	return generic(source, method->server_streams ? JAVA_BIDI_STREAM : JAVA_CLIENT_STREAM,
		       gen_printf("%s, %s", java_type(source, method->in), out));
}

static void write_calls(struct java_source *source, const char *table,
			const struct stub *stub)
{
	const struct model_method *method = stub->method;
	const char *out = java_type(source, method->out);

	if (method->client_streams || method->server_streams) {
		write_variant(source, table, stub,
			      (struct variant){ stub->name, stream_type(source, method),
						stub->kind->function,
						"Close the stream after use." });
		return;
	}
	write_variant(source, table, stub, (struct variant){ stub->name, out, "call", "" });
	write_variant(source, table, stub,
		      (struct variant){ stub->async_name, generic(source, JAVA_FUTURE, out),
					"callAsync",
					"Cancelling the future cancels the call." });
	if (method->is_one_way)
		write_variant(source, table, stub,
			      (struct variant){ stub->one_way_name, "void", "oneWay",
						"The cell sends no reply and no error." });
}

static void write_client(struct java_source *source, const struct stubs *stubs,
			 const char *name)
{
	const struct model_service *service = stubs->service;
	const char *client = java_use(source, JAVA_CLIENT);
	struct code *code = &source->code;

	java_doc(source, service->doc,
		 gen_printf("Calls {@code %s}. Threads may share a client.\n"
			    "A failed call throws {@link cell.CellException}.",
			    service->full_name),
		 service->is_deprecated);
	code_open(code, "public final class %s implements %s {", name,
		  java_use(source, JAVA_AUTO_CLOSEABLE));
	code_line(code, "private final %s client;", client);
	java_doc(source, gen_printf("Calls the cell %s.", service->cell), "", false);
	write_member(code, name, "", gen_printf("this(%s)", code_quote(service->cell)));
	java_doc(source, "", "Calls the cell {@code name} or {@code name@node}.", false);
	write_member(code, name, gen_printf("%s name", java_use(source, JAVA_STRING)),
		     gen_printf("this(new %s(name))", client));
	java_doc(source, "", "Calls through a client, which {@link #close} closes.", false);
	write_member(code, name, gen_printf("%s client", client), "this.client = client");
	for (size_t i = 0; i < service->n_methods; i++)
		write_calls(source, stubs->table, &stubs->all[i]);
	java_doc(source, "", "Cancels open calls and closes the connection.", false);
	code_line(code, "@%s", java_use(source, JAVA_OVERRIDE));
	write_member(code, "void close", "", "client.close()");
	code_close(code, "}");
}

/* A server must implement deprecated methods too, so they carry no annotation here. */
static const char *handler_signature(struct java_source *source, const struct stub *stub,
				     const char *modifier, const char *end)
{
	const struct model_method *method = stub->method;
	const char *in = java_type(source, method->in), *out = java_type(source, method->out);
	const char *head = gen_printf("%s%s %s", modifier,
				      method->server_streams ? "void" : out, stub->name);
	const char *tail = gen_printf("%s request", in);

	if (method->client_streams)
		tail = gen_printf("%s requests", generic(source, JAVA_RECEIVER, in));
	if (method->server_streams)
		tail = gen_printf("%s, %s replies", tail, generic(source, JAVA_SENDER, out));
	tail = gen_printf("%s, %s call) throws %s%s", tail, java_use(source, JAVA_CALL),
			  java_use(source, JAVA_EXCEPTION), end);
	return wrapped(&source->code, head, tail);
}

static void write_server(struct java_source *source, const struct stubs *stubs,
			 const char *name)
{
	const struct model_service *service = stubs->service;
	const char *type = java_use(source, JAVA_SERVICE);
	struct code *code = &source->code;

	java_doc(source, service->doc,
		 gen_printf("The handlers of {@code %s}. They run on many threads.\n"
			    "Throw {@link cell.CellException} to fail a call.",
			    service->full_name),
		 false);
	code_open(code, "public interface %s {", name);
	for (size_t i = 0; i < service->n_methods; i++) {
		java_doc(source, service->methods[i].doc, "", false);
		code_line(code, "%s", handler_signature(source, &stubs->all[i], "", ";"));
	}
	java_doc(source, "", "Returns a service for {@link cell.Server#add}.", false);
	code_open(code, "static %s bind(%s handlers) {", type, name);
	code_put(code, "return new %s(\"%s\", %s.schema())", type, service->full_name,
		 stubs->table);
	for (size_t i = 0; i < service->n_methods; i++) {
		const struct stub *stub = &stubs->all[i];

		code_put(code, "\n    .%s(%s.%s, handlers::%s)", stub->kind->function,
			 stubs->table, stub->constant, stub->name);
	}
	code_line(code, ";");
	code_close(code, "}");
	code_close(code, "}");
}

static void write_base(struct java_source *source, const struct stubs *stubs,
		       const char *name)
{
	struct code *code = &source->code;

	java_doc(source, "", "Each handler that you do not override answers UNIMPLEMENTED.",
		 false);
	code_open(code, "public abstract class %s implements %s {", name, stubs->server);
	code_line(code, "protected %s() {}", name);
	for (size_t i = 0; i < stubs->service->n_methods; i++) {
		code_blank(code, 1);
		code_line(code, "@%s", java_use(source, JAVA_OVERRIDE));
		code_open(code, "%s",
			  handler_signature(source, &stubs->all[i], "public ", " {"));
		code_line(code, "throw new %s(%s.UNIMPLEMENTED, \"%s is not implemented\");",
			  java_use(source, JAVA_CELL_EXCEPTION),
			  java_use(source, JAVA_STATUS), stubs->service->methods[i].name);
		code_close(code, "}");
	}
	code_close(code, "}");
}

typedef void write_fn(struct java_source *source, const struct stubs *stubs,
		      const char *name);

/* Add the class that is named after the service and SUFFIX. Returns its name. */
static const char *emit_class(struct java_package *package, const struct stubs *stubs,
			      const char *suffix, write_fn *write)
{
	const char *name = scope_claim(&package->classes,
				       gen_printf("%s%s", stubs->service->flat_name, suffix));
	struct java_source source = java_source_begin(package);

	write(&source, stubs, name);
	java_source_end(&source, name);
	return name;
}

void java_emit_service(struct java_package *package, const struct model_service *service)
{
	struct stubs stubs = { .service = service, .all = name_stubs(package, service) };

	stubs.table = emit_class(package, &stubs, "Methods", write_table);
	(void)emit_class(package, &stubs, "Client", write_client);
	stubs.server = emit_class(package, &stubs, "Server", write_server);
	(void)emit_class(package, &stubs, "ImplBase", write_base);
}
