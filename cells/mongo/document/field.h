/* One column as a field of a document. mongo-macros(7) lists the types. Pure. */
#pragma once

#include <bson/bson.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/schema.h>

#define FIELD_ID "_id"

/* Column.native has a form, a name, or both: "date field=createdAt". */
enum field_form {
	FORM_PLAIN,
	FORM_OBJECT_ID,
	FORM_UUID,
	FORM_DATE,
	FORM_NESTED,
	FORM_HEX,    /* indexed bytes: MongoDB would sort binary data by its length */
	FORM_SEALED, /* an encrypted value, which is bytes whatever the column is */
};

struct field {
	const char *name;
	const struct table_column *column;
	enum field_form form;
	const struct cell_nested *shape; /* of FORM_NESTED */
	bool is_indexed;
	bool is_owners;       /* other programs have made the collection */
	bool keeps_time_text; /* nested times stay strings, also in an owner's collection */
	bool is_required;     /* by the owner's validator; so NULL is a null */
};

/* The field of column I. It points into SCHEMA. */
struct field field_of(const struct schema *schema, size_t i);

/* Append VALUE to DOC under KEY. 0, or CELL_INVALID_ARGUMENT if the form cannot hold it. */
int field_append(bson_t *doc, const char *key, const struct field *field,
		 const struct value *value, struct cell_error *err);

/*
 * Read the value that AT stands on. It points into the document or ARENA. Returns 0, -ENOMEM,
 * or CELL_FAILED_PRECONDITION: "field 'age' has a string, which does not fit int32".
 */
int field_read(const bson_iter_t *at, const struct field *field, struct value *ret,
	       struct cell_arena *arena, struct cell_error *err);

/* Whether both store an equal value in the same way. */
bool field_has_form_of(const struct field *field, const struct field *other);

/* MongoDB's name for the field's type, as $type takes it. */
const char *field_type(const struct field *field);

#define FIELD_NAME_RULE "a field's name has 1 to 63 bytes, no '.' and no '$'"
bool field_name_is_valid(const char *name);
