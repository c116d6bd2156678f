/* The inputs and outputs that an ONNX file declares. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/codec.h>
#include <cell/error.h>

#define ONNX_RANK_MAX   8
#define ONNX_VALUES_MAX 256 /* inputs; as many outputs */
#define ONNX_FREE       (-1)

/* The types that Cell supports, by their numbers in ONNX. */
enum onnx_code {
	ONNX_FLOAT = 1,
	ONNX_UINT8 = 2,
	ONNX_INT8 = 3,
	ONNX_INT32 = 6,
	ONNX_INT64 = 7,
	ONNX_STRING = 8,
	ONNX_BOOL = 9,
	ONNX_DOUBLE = 11,
};

struct onnx_type {
	enum onnx_code code;
	size_t size_bytes; /* 0 for a text */
	const char *c_name;
	const char *protocol_name; /* in the Open Inference Protocol */
};

struct onnx_value {
	const char *name;
	const char *source; /* the tensor to ask for: NAME, or the input of a ZipMap */
	const struct onnx_type *type;
	bool has_shape;
	size_t rank;
	int64_t sizes[ONNX_RANK_MAX]; /* above 0, or ONNX_FREE; their product fits 31 bits */
	const char *symbols[ONNX_RANK_MAX]; /* the names of free sizes, or NULL */
};

struct onnx_signature {
	struct onnx_value *inputs, *outputs;
	size_t n_inputs, n_outputs;
	const char *data_path; /* of the external data, or NULL */
	uint64_t data_bytes;   /* that file has at least so many */
};

/*
 * Read a model's FILE, or cellc's outline of it. The result lives in ARENA. Returns 0,
 * -ENOMEM or CELL_INVALID_ARGUMENT.
 */
int onnx_read(struct cell_bytes file, struct cell_arena *arena,
	      struct onnx_signature *ret_signature, struct cell_error *err);

/*
 * Bytes to append to the file, so that each `source` is an output of the graph. They live in
 * ARENA; `at` is NULL without memory.
 */
struct cell_bytes onnx_expose_sources(const struct onnx_signature *signature,
				      struct cell_arena *arena);

/* VALUE for messages, as in "float[batch, 3]". It lives in ARENA. */
const char *onnx_describe(const struct onnx_value *value, struct cell_arena *arena);

/* The product of the sizes that are not free. */
size_t onnx_fixed_count(const struct onnx_value *value);
