/*
 * The TypeScript emitter. It writes one module: message types in the form that
 * @bufbuild/protobuf 2 gives its objects, and clients and servers for cell-runtime.
 */
#pragma once

#include "../emitter.h"

#define TYPESCRIPT_WIDTH 100

/* How the module spells a message or an enum. */
struct typescript_name {
	const char *type;   /* "Hello", "wkt.Timestamp" */
	const char *schema; /* "HelloSchema" */
};

struct typescript {
	struct job *job;
	struct code *code;
	struct scope scope; /* of the module */
	/* By their indices in the model. */
	struct typescript_name *messages, *enums;
};

/* Write DOC as a JSDoc block in which it stays text. NOTE, which may be "", follows as it is.
 */
void typescript_doc(struct code *code, const char *doc, const char *note);

/* Write a type and its schema. A message that the library cannot hold refuses the job. */
void typescript_message(struct typescript *ts, const struct model_message *message);
void typescript_enum(struct typescript *ts, const struct model_enum *enumeration);

/* Write the methods, the client and the server interface of SERVICE. */
void typescript_service(struct typescript *ts, const struct model_service *service);
