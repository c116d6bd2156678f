/* The names that json_add_named() reads: "ids", "ids[]", "page.size" and "page[size]". */
#pragma once

#include <stdbool.h>

struct schema_message;

/* The field of TYPE that NAME begins with, or NULL. *ret_suffix is the rest of NAME. */
const struct schema_field *json_first_field(const struct schema_message *type,
					    const char *name, const char **ret_suffix);

/* Whether TEXT is "[]", or an index such as "[0]". */
bool json_is_list_suffix(const char *text);
