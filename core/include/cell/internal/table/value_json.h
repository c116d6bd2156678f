/* A value of a table as commands show it in JSON. Pure. */
#pragma once

#include <cell/internal/table/value.h>
#include <jansson.h>

/* Bytes become base64, and integers above 2^53 text. The caller's; NULL without memory. */
json_t *value_to_json(const struct table_column *column, const struct value *value);
