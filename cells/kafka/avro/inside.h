/* The files of the codec share these. A node is the JSON of one type in a schema. */
#pragma once

#include "codec.h"

#include <avro.h>
#include <cell/internal/json/parts.h>
#include <cell/internal/json/text.h>
#include <cell/internal/memory.h>
#include <string.h>

/* Of one message. A null takes no bytes, so its size does not limit them. */
#define VALUES_MAX     1000000
#define DEPTH_MAX      100
#define DECIMAL_BYTES  16
#define DECIMAL_DIGITS 38

__extension__ typedef __int128 int128;
__extension__ typedef unsigned __int128 uint128;

/* A record, an enum or a fixed. */
struct definition {
	avro_schema_t schema;
	const json_t *node;
};

struct codec {
	json_t *node;
	avro_schema_t schema;
	avro_value_iface_t *class;
	struct definition *definitions;
	size_t n_definitions, room;
};

/* NODE; or if that only names the type of VALUE, its definition. */
const json_t *node_resolve(const struct codec *codec, const avro_value_t *value,
			   const json_t *node);
/* The attribute KEY of field I of RECORD. */
json_t *node_field(const json_t *record, size_t i, const char *key);
/* The digits behind the point; -1 if NODE is no timestamp, or no decimal. */
int node_time_digits(const json_t *node);
int node_decimal_scale(const json_t *node);

/* Whether BYTES are exactly one value of SCHEMA, within the limits. */
bool bytes_are_valid(avro_schema_t schema, struct cell_bytes bytes);
