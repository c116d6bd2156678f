/* What the files of the Python emitter share. Its output needs clients/python. */
#pragma once

#include "../emitter.h"

#define PYTHON_WIDTH 88 /* that of ruff and black */

#define PYTHON_KEYWORDS                                                                      \
	"False None True and as assert async await break class continue def del elif "       \
	"else except finally for from global if import in is lambda nonlocal not or "        \
	"pass raise return self try while with yield"

struct python_list {
	const char **items;
	size_t n;
};

/* The Python names of a message. */
struct python_message {
	const char *path; /* "Outer.Inner"; NULL if the module does not define it */
	const char **fields;
	struct scope members;
};

struct python_method {
	const char *name;
	const char *one_way;  /* or NULL */
	const char *constant; /* the global that holds its cell.Method */
};

struct python_service {
	const struct model_service *model;
	const char *client[2], *servicer[2], *unimplemented[2]; /* blocking, then asyncio */
	const char *constant;
	struct python_method *methods;
};

struct python_module {
	const struct model *model;
	struct code *code;
	struct python_message *messages; /* indexed as in the model, like the next two */
	const char **enums;
	struct python_service *services;
	struct scope globals;
	struct map members;          /* of all classes: each of them may hide a global */
	const char *schema;          /* the global that holds the cell.Schema */
	struct map spellings;        /* of imports and aliases */
	struct python_list imports;  /* "collections.abc Iterable", "abc " */
	struct python_list aliases;  /* the globals that have one */
};

/* names.c */

/* Name everything that the module defines. */
void python_names_init(struct python_module *module);

/* Whether the module defines the types of FILE. */
bool python_defines(const struct model_file *file);

/* Take NAME in SCOPE, with as many '_' after it as that needs. */
const char *python_claim(struct scope *scope, const char *name);

/* Import NAME from the module FROM, or the module NAME if FROM is NULL. Returns its spelling.
 */
const char *python_import(struct python_module *module, const char *from, const char *name);

/* The spelling of a builtin such as "str", and of a name of the runtime such as "Client". */
const char *python_builtin(struct python_module *module, const char *name);
const char *python_runtime(struct python_module *module, const char *name);

/* A type of collections.abc: "Iterable[ARGUMENTS]". */
const char *python_generic(struct python_module *module, const char *name,
			   const char *arguments);

/* The spelling of a type in a class with the names MEMBERS, which may be NULL. */
const char *python_message_type(struct python_module *module, const struct scope *members,
				const struct model_message *message);
const char *python_enum_type(struct python_module *module, const struct scope *members,
			     const struct model_enum *enumeration);

/* layout.c */

void python_add(struct python_list *list, const char *item);

/* Write HEAD, ITEMS and TAIL on one line if they fit, or else one item a line. */
void python_put_list(struct code *code, const char *head, const struct python_list *items,
		     const char *tail);

/* The same as text, for a list that is an item of the next list in CODE. */
const char *python_inner_list(const struct code *code, const char *head,
			      const struct python_list *items, const char *tail);

/* Write DOC as a docstring, unless there is nothing to say. */
void python_put_doc(struct code *code, const char *doc, bool is_deprecated);

/* Write the imports that python_import() has collected, in isort's order. */
void python_put_imports(struct python_module *module, struct code *code);

/* messages.c */

/* "NAME: TYPE | None = None": the keyword parameter that sets FIELD. */
const char *python_parameter(struct python_module *module, const struct scope *members,
			     const char *name, const struct model_field *field);

void python_put_types(struct python_module *module, const struct model_types *types);

/* services.c */

void python_put_service(struct python_module *module, const struct python_service *service);
