/* The marks of a service, method, message or field, for people and as JSON. */
#pragma once

#include <cell/internal/json/schema.h>
#include <cell/internal/out.h>

/* Where marks stand. KIND is the name of their message: "google.protobuf.FieldOptions". */
struct marks {
	const struct schema *schema;
	const char *kind;
	struct schema_options options;
};

/*
 * Print each mark as a .proto file has it, "(cell.secret) = true". FIRST stands before the
 * first one, NEXT before the others, and LAST after all. Returns whether there were any.
 */
bool marks_print(const struct out *out, struct marks marks, const char *first,
		 const char *next, const char *last);

/* OBJECT with the member "marks", if there are any. */
json_t *marks_json(json_t *object, struct marks marks);
