/* The Rust emitter. It writes one module of prost structs, clients and server traits. */
#pragma once

#include "../emitter.h"

struct rust {
	const struct model *model;
	struct code *code;
	struct scope types;    /* the module's structs, enums and traits */
	struct scope values;   /* its constants */
	const char **messages; /* the Rust type of each message, by index */
	const char **enums;
	const char **traits;  /* in the order of model->services */
	const char **schemas; /* the constant with a file's descriptors, by index; or NULL */
};

/* names.c */

/* Name the schema's own types, before any derived name is taken. */
void rust_names_init(struct rust *rust);

/* Whether the module defines the types of FILE. */
bool rust_defines(const struct model_file *file);

/* The last part of PATH ("std::vec::Vec"), or all of it if a type of the schema hides that.
 */
const char *rust_path(const struct rust *rust, const char *path);

/* Take the snake_case form of NAME in SCOPE. A keyword becomes a raw identifier. */
const char *rust_member(struct scope *scope, const char *name);

/* The variant for each value of ENUMERATION. An alias has that of its original. */
const char **rust_variants(const struct model_enum *enumeration);

/* text.c */

/* Write DOC after MARK ("///"), so that rustdoc shows it as text and runs none of it. */
void rust_comment(struct code *code, const char *mark, const char *doc);

/* Write the doc comment of an item, and its `deprecated` attribute. */
void rust_doc(struct code *code, const char *doc, bool is_deprecated);

/* TEXT as a string literal. */
const char *rust_quote(const char *text);

/* The default of a proto2 bytes field, which has C escapes, as a byte string literal. */
const char *rust_quote_bytes(const char *escaped);

/* Write the constant NAME with the bytes of BLOB. */
void rust_blob(struct code *code, const char *name, struct blob blob);

/* message.c */

void rust_message(struct rust *rust, const struct model_message *message);
void rust_enum(struct rust *rust, const struct model_enum *enumeration);

/* service.c */

/* Write the clients of SERVICE and its server trait TRAIT. */
void rust_service(struct rust *rust, const struct model_service *service, const char *trait);
