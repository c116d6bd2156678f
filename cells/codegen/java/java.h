/* The parts of the Java emitter. All classes of a run go into one Java package. */
#pragma once

#include "../emitter.h"

#define JAVA_KEYWORDS                                                                        \
	"_ abstract assert boolean break byte case catch char class const continue "         \
	"default do double else enum extends false final finally float for goto if "         \
	"implements import instanceof int interface long native new null package "           \
	"private protected public return short static strictfp super switch "                \
	"synchronized this throw throws transient true try void volatile while"

struct java_package {
	struct job *job;
	const char *name;
	struct scope classes; /* the top-level ones */
	struct map types; /* ".shop.Item" → its class, as the package's code spells it */
};

/* A source file in the making. Its imports are known only at the end. */
struct java_source {
	struct java_package *package;
	struct code code;
	uint32_t imports; /* a bit for each enum java_class */
};

/* The library classes that stubs use, in the order of their imports. */
enum java_class {
	JAVA_BIDI_STREAM,
	JAVA_CALL,
	JAVA_CALL_OPTIONS,
	JAVA_CELL_EXCEPTION,
	JAVA_CLIENT,
	JAVA_CLIENT_STREAM,
	JAVA_METHOD,
	JAVA_RECEIVER,
	JAVA_SENDER,
	JAVA_SERVER_STREAM,
	JAVA_SERVICE,
	JAVA_STATUS,
	JAVA_BYTE_STRING,
	JAVA_AUTO_CLOSEABLE,
	JAVA_DEPRECATED,
	JAVA_EXCEPTION,
	JAVA_OVERRIDE,
	JAVA_STRING,
	JAVA_BASE64,
	JAVA_FUTURE,
	JAVA_N_CLASSES,
};

/* Name all types, and run protoc for their classes. Returns the result of job_stock(). */
int java_emit_messages(struct java_package *package);

/* Rename the fields and oneofs of MESSAGE for which protoc writes code that does not compile.
 */
void java_rename_fields(message_proto *message);

/* The same for the values of an enum. */
void java_rename_values(enum_proto *enumeration);

/* Write the client, the server interface, its base and the method table of SERVICE. */
void java_emit_service(struct java_package *package, const struct model_service *service);

struct java_source java_source_begin(struct java_package *package);

/* Add SOURCE to the output as the class NAME. */
void java_source_end(const struct java_source *source, const char *name);

/* The name of a library class in SOURCE: imported, unless the package has its own. */
const char *java_use(struct java_source *source, enum java_class which);

/* The class of MESSAGE. */
const char *java_type(const struct java_source *source, const struct model_message *message);

/* Write the Javadoc of a declaration: the schema's DOC as plain text, then our own NOTE. */
void java_doc(struct java_source *source, const char *doc, const char *note,
	      bool is_deprecated);
