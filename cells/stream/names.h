/*
 * The names of fields and enumerators, now and earlier. Pure.
 *
 * A rename keeps the number. So when a schema replaces another, the numbers tell which names
 * mean the same. Stored JSON, and programs that have not followed, still use the former ones.
 */
#pragma once

#include "stream.cell.h"

#include <cell/internal/json/schema.h>

/* Of a topic or a group. It does not learn further ones. */
#define FORMER_NAMES_MAX 2048

struct former_names {
	size_t n;
	const struct stream_former_name *items;
};

#define FORMER_NAMES_OF(declared)                                                            \
	((struct former_names){ (declared)->n_former_names, (declared)->former_names })

/* Those of one message, or of one enum. Without either there are none. */
struct names {
	const struct schema_message *message;
	const struct schema_enum *enumeration;
	struct former_names former; /* of the whole schema */
};

/* The names in the type of FIELD, which is in OUTER's message or NULL. */
struct names names_inside(const struct names *outer, const struct schema_field *field);

/* The present name of NUMBER, or NULL. */
const char *names_present(const struct names *names, int32_t number);
/*
 * Find the number that has or had the name TEXT. A field also has its JSON name. An
 * enumerator may lack the prefix that all of its enum have, and may be in another case.
 */
bool names_find(const struct names *names, const char *text, int32_t *ret_number);
/* Find the number of TO that shares a name with NUMBER of FROM. */
bool names_match(const struct names *from, const struct names *to, int32_t number,
		 int32_t *ret_number);
/* Whether TEXT is the field NAME, as it is or in JSON's lowerCamelCase. */
bool name_is_field(const char *name, const char *text);
/* Whether TEXT is protobuf's usual name for an enumerator without a meaning. */
bool name_is_unspecified(const char *text);

/* Add NAME, unless FORMER has it. Its texts are copied. Returns 0 or -ENOMEM. */
int former_names_add(struct cell_call *call, struct former_names *former,
		     struct stream_former_name name);
/*
 * The message NEXT replaces that of OLD. Add the names that it has lost to *FORMER. Unless it
 * KEEPS_NUMBERS, a type with another name is no version of the old one. 0 or -ENOMEM.
 */
int former_names_inherit(struct cell_call *call, struct former_names *former,
			 const struct names *old, const struct schema_message *next,
			 bool keeps_numbers);
