/*
 * Between Avro and the JSON that messages have. libavro reads and writes the bytes. It
 * forgets logical types and defaults, so those come from the schema's own JSON. Pure.
 */
#pragma once

#include <cell/internal/json/json.h>

struct codec;

/* All return 0, -ENOMEM or CELL_INVALID_ARGUMENT. JSON results are the caller's. */

/* SCHEMA is the text of an Avro schema. */
int codec_new(struct codec **ret_codec, const char *schema, struct cell_error *err);
void codec_free(struct codec *codec);

int codec_encode(const struct codec *codec, json_t *json, struct cell_arena *arena,
		 struct cell_bytes *ret_bytes, struct cell_error *err);
int codec_decode(const struct codec *codec, struct cell_bytes bytes, json_t **ret_json,
		 struct cell_error *err);

/* The Avro schema of a message. */
int codec_derive_schema(const struct schema_message *type, json_t **ret_schema,
			struct cell_error *err);
/* A TYPE in protobuf as JSON with each member. It fails if BYTES have one that TYPE lacks. */
int codec_read_message(const struct schema_message *type, struct cell_bytes bytes,
		       struct cell_arena *arena, json_t **ret_json, struct cell_error *err);
