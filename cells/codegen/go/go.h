/*
 * The Go emitter. It writes one package. protoc-gen-go writes the messages, one NAME.pb.go
 * for each file; we write the clients and servers, in NAME.cell.go.
 */
#pragma once

#include "../emitter.h"

#define GO_RUNTIME "cell.internal/cell"
#define GO_TYPES   "google.golang.org/protobuf/types/"

/* Where the types of a file are. */
struct go_home {
	const char *path; /* the import path; NULL: in this package */
	bool is_reused;   /* their code exists already */
};

struct go_package {
	struct job *job;
	const char *name;
	const char *registry;      /* the variable that holds the package's cell.Registry */
	struct scope scope;        /* identifiers at package level */
	struct map renamed;        /* full name of a top-level type → its new name */
	struct go_home *homes;     /* for each file of the model */
	struct map aliases;        /* import path → its name in our code */
};

/* reuse.c */

/* Fill the package's homes and aliases. Returns 0 or the error of the job. */
int go_reuse_plan(struct go_package *package);

/* names.c */

/* The Go name that protoc-gen-go gives to NAME: "Outer.Inner" → "Outer_Inner". */
const char *go_name(const char *name);

/* The Go type of MESSAGE: "*Hello", "*emptypb.Empty". */
const char *go_type(const struct go_package *package, const struct model_message *message);

/* The import path of a well-known FILE. */
const char *go_import_path(const struct model_file *file);

/* The name of an output file for FILE. SUFFIX is "pb" or "cell". */
const char *go_file_name(const struct model_file *file, const char *suffix);

/* rename.c */

/* Choose new names for the top-level types whose Go names clash. */
void go_rename_plan(struct go_package *package);

/* FULL_NAME, of any type, after the renaming. */
const char *go_renamed(const struct go_package *package, const char *full_name);

/* Rename the types in SET, and the references to them. */
void go_rename_apply(const struct go_package *package, set_proto *set);

/* comment.c */

/* TEXT with quotes around each line that a Go tool could take for a directive. */
const char *go_comment_text(const char *text);

/* Write the comment of a top-level declaration, as gofmt would: SUMMARY, then the user's DOC.
 */
void go_comment_top(struct code *code, const char *summary, const char *doc,
		    bool is_deprecated);

/* Write the comment of a method in an interface. */
void go_comment_member(struct code *code, const char *doc, bool is_deprecated);

/* messages.c */

/* Add the .pb.go files and fill the package's scope. Returns 0 or the error of the job. */
int go_messages_emit(struct go_package *package);

/* service.c */

/* Write the client and the server of SERVICE. SCHEMA names the constant with its schema. */
void go_service_emit(struct go_package *package, struct code *code,
		     const struct model_service *service, const char *schema);
