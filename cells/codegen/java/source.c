/* One Java source file: its imports, type names and Javadoc. */
#include "java.h"

#include <string.h>

static const struct {
	const char *package, *name;
} classes[JAVA_N_CLASSES] = {
	[JAVA_BIDI_STREAM] = { "cell", "BidiStream" },
	[JAVA_CALL] = { "cell", "Call" },
	[JAVA_CALL_OPTIONS] = { "cell", "CallOptions" },
	[JAVA_CELL_EXCEPTION] = { "cell", "CellException" },
	[JAVA_CLIENT] = { "cell", "Client" },
	[JAVA_CLIENT_STREAM] = { "cell", "ClientStream" },
	[JAVA_METHOD] = { "cell", "Method" },
	[JAVA_RECEIVER] = { "cell", "Receiver" },
	[JAVA_SENDER] = { "cell", "Sender" },
	[JAVA_SERVER_STREAM] = { "cell", "ServerStream" },
	[JAVA_SERVICE] = { "cell", "Service" },
	[JAVA_STATUS] = { "cell", "Status" },
	[JAVA_BYTE_STRING] = { "com.google.protobuf", "ByteString" },
	[JAVA_AUTO_CLOSEABLE] = { "java.lang", "AutoCloseable" },
	[JAVA_DEPRECATED] = { "java.lang", "Deprecated" },
	[JAVA_EXCEPTION] = { "java.lang", "Exception" },
	[JAVA_OVERRIDE] = { "java.lang", "Override" },
	[JAVA_STRING] = { "java.lang", "String" },
	[JAVA_BASE64] = { "java.util", "Base64" },
	[JAVA_FUTURE] = { "java.util.concurrent", "CompletableFuture" },
};

struct java_source java_source_begin(struct java_package *package)
{
	return (struct java_source){ .package = package,
				     .code.indent = package->job->emitter->indent };
}

void java_source_end(const struct java_source *source, const char *name)
{
	const struct java_package *package = source->package;
	const char *folder = code_replace(package->name, ".", "/");
	struct code *code = job_file(package->job, gen_printf("%s/%s.java", folder, name));

	code_line(code, "package %s;", package->name);
	code_blank(code, 1);
	for (unsigned i = 0; i < JAVA_N_CLASSES; i++)
		if (source->imports & 1u << i)
			code_line(code, "import %s.%s;", classes[i].package, classes[i].name);
	code_blank(code, 1);
	code_put(code, "%s", code_text(&source->code));
}

const char *java_use(struct java_source *source, enum java_class which)
{
	if (scope_has(&source->package->classes, classes[which].name))
		return gen_printf("%s.%s", classes[which].package, classes[which].name);
	if (strcmp(classes[which].package, "java.lang") != 0)
		source->imports |= 1u << which;
	return classes[which].name;
}

const char *java_type(const struct java_source *source, const struct model_message *message)
{
	return map_get(&source->package->types, gen_printf(".%s", message->full_name));
}

void java_doc(struct java_source *source, const char *doc, const char *note,
	      bool is_deprecated)
{
	/* javac reads a backslash and a 'u' as an escape even in a comment. */
	static const char *const escapes[][2] = {
		{ "&", "&amp;" }, { "<", "&lt;" },   { ">", "&gt;" },
		{ "@", "&#64;" }, { "\\", "&#92;" }, { "*/", "*&#47;" },
	};

	for (size_t i = 0; i < sizeof escapes / sizeof *escapes; i++)
		doc = code_replace(doc, escapes[i][0], escapes[i][1]);
	code_blank(&source->code, 1);
	code_doc_block(&source->code,
		       code_replace(code_paragraphs(doc, note), "\n\n", "\n\n<p>"));
	if (is_deprecated)
		code_line(&source->code, "@%s", java_use(source, JAVA_DEPRECATED));
}
