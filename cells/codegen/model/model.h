/*
 * The checked, language-neutral model of the schemas that go into one generated package.
 *
 * Every `name` is an ASCII identifier, every reference is resolved, and every order depends
 * on the schemas alone. No string is NULL unless its comment says so.
 *
 * A `doc` is "" or lines joined by '\n', without a final one: the leading comment, then the
 * trailing one. It is valid UTF-8 without control characters, tabs, trailing blanks or common
 * indentation. It is still the user's text: escape whatever ends a comment in your language.
 *
 * All memory belongs to the current gen_run(). Extensions appear only in the descriptors.
 */
#pragma once

#include "descriptor.h"

#include <cell/error.h>
#include <cell/internal/gen.h>

struct bundle;
struct model_limits;

struct model_value {
	const char *name; /* "COLOR_RED" */
	/* "RED", if every value starts with the enum's name and stays an identifier; or NAME.
	 */
	const char *short_name;
	const char *doc;
	int32_t number;
	bool is_alias; /* an earlier value has the same number */
	bool is_deprecated;
};

struct model_enum {
	const char *name, *local_name, *full_name,
		*flat_name; /* as in struct model_message */
	const char *doc;
	const struct model_file *file;
	const struct model_message *outer; /* NULL at the top level */
	size_t index;                      /* in model->enums */
	struct model_value *values;        /* at least one */
	size_t n_values;
	bool is_deprecated;
};

struct model_field {
	const char *name;
	const char *json_name; /* any text */
	const char *doc;
	const field_proto *proto; /* for its options */
	const struct model_limits *limits; /* only of a C struct: see struct/struct.h */
	uint32_t number;
	enum gen_kind kind;
	const struct model_message *message;  /* for GEN_MESSAGE, unless it is a map */
	const struct model_enum *enumeration; /* for GEN_ENUM */
	/* Both are set for a map. Its kind is GEN_MESSAGE, and is_repeated is false. */
	const struct model_field *map_key, *map_value;
	const struct model_oneof *oneof; /* NULL also for proto3's `optional` */
	const char
		*default_value; /* proto2: checked, spelled as in descriptor.proto; or NULL */
	bool is_repeated;
	bool is_packed;
	bool has_presence; /* single messages, `optional`, `required` and members of a oneof
			    */
	bool is_required;
	bool is_group; /* GEN_MESSAGE with a group's encoding; see emitter.has_groups */
	/* A single message that holds this field's message through single fields: box it. */
	bool is_recursive;
	bool is_deprecated;
};

struct model_oneof {
	const char *name;
	const char *doc;
	const struct model_field **fields; /* at least one */
	size_t n_fields;
};

/* The types that a file or a message declares directly. Map entries are left out. */
struct model_types {
	struct model_message **messages;
	size_t n_messages;
	struct model_enum **enums;
	size_t n_enums;
};

struct model_message {
	const char *name;       /* "Inner" */
	const char *local_name; /* "Outer.Inner" */
	const char *full_name;  /* "cell.shop.v1.Outer.Inner" */
	/*
	 * "OuterInner", or "ShopOuterInner" after a clash: letters and digits, a capital
	 * first. Unique among all messages, enums and services, even if case is ignored.
	 * Keywords are not escaped. A well-known type takes no name from the others.
	 */
	const char *flat_name;
	const char *doc;
	const struct model_file *file;
	const struct model_message *outer; /* NULL at the top level */
	size_t index;                      /* in model->messages */
	struct model_field *fields;        /* as declared, with the members of oneofs */
	size_t n_fields;
	struct model_oneof *oneofs;
	size_t n_oneofs;
	struct model_types nested;
	bool is_empty; /* it is cell.common.v1.Empty */
	bool is_deprecated;
};

struct model_method {
	const char *name;      /* "Greet" */
	const char *full_name; /* "cell.greeter.v1.Greeter/Greet" */
	const char *doc;
	uint32_t hash;
	uint8_t channel;
	const struct model_message *in, *out;
	bool client_streams;
	bool server_streams;
	bool is_idempotent;
	bool is_one_way; /* it may also be sent one-way: unary, and it returns Empty */
	bool is_deprecated;
};

struct model_service {
	const char *name, *full_name, *flat_name; /* as in struct model_message */
	const char *cell; /* the cell that clients call by default: "my-shop" */
	const char *doc;
	const struct model_file *file;
	struct model_method *methods;
	size_t n_methods;
	bool is_deprecated;
};

struct model_file {
	const char *
		name; /* "shop/v1/shop.proto": relative, only A-Z a-z 0-9 _ - + . / and ' ' */
	const char *stem;    /* "shop/v1/shop" */
	const char *package; /* may be "" */
	/* "shop": a snake_case identifier from the base name, unique in the model. */
	const char *flat_name;
	const char *doc;
	size_t index; /* in model->files, and in descriptor_copy()'s set */
	const struct model_file **imports;
	size_t n_imports;
	struct model_types types;
	struct model_service *services; /* none unless is_source */
	size_t n_services;
	const file_proto *proto; /* canonical */
	bool is_source;          /* the user asked for it; the others are imports */
	bool is_used;            /* a source, or a used file refers to one of its types */
	bool is_well_known;      /* google/protobuf/…: the stock library has its types */
	bool is_proto2;
};

struct model {
	/* "greeter", "greeter_my_shop": a snake_case identifier, for a default package name.
	 */
	const char *name;
	struct model_file *files; /* imports come before their importers */
	size_t n_files;
	/* Of all files, well-known ones too. Nested types follow their outer message. */
	struct model_message **messages;
	size_t n_messages;
	struct model_enum **enums;
	size_t n_enums;
	struct model_service **services;
	size_t n_services;
};

/*
 * Build the model of BUNDLE. Returns 0, CELL_INVALID_ARGUMENT for a broken schema, or
 * CELL_ALREADY_EXISTS if two files define the same name.
 */
int model_build(struct model *ret_model, const struct bundle *bundle, struct cell_error *err);

/* For each file of MODEL, whether it is FILE or a direct or indirect import of it. */
const bool *model_closure(const struct model *model, const struct model_file *file);

/* KIND as a .proto file spells it: "sint32", "bytes"; or "enum", "message". */
const char *model_kind_name(enum gen_kind kind);
