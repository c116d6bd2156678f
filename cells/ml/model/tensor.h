/* Checks, joins, splits and compares tensors. Their data need not be aligned. Pure. */
#pragma once

#include "onnx.h"

#include "ml_model.cell.h"

/* The product of its sizes; SIZE_MAX if one is negative, or if that is beyond 31 bits. */
size_t tensor_count(const struct ml_model_tensor *tensor);

/* Whether REQUEST has what SIGNATURE takes: 0 or CELL_INVALID_ARGUMENT, with a text made in
 * ARENA. */
int tensors_check(const struct onnx_signature *signature,
		  const struct ml_model_request *request, struct cell_arena *arena,
		  struct cell_error *err);

bool tensors_have_same_shape(const struct ml_model_tensor *a,
			     const struct ml_model_tensor *b);

/* Whether A and B are equal, but for rounding. */
bool tensors_agree(const struct onnx_type *type, const struct ml_model_tensor *a,
		   const struct ml_model_tensor *b);

/* Join N ROWS of one shape, whose first size is 1. The result lives in ARENA. 0 or -ENOMEM.
 */
int tensors_join(const struct ml_model_tensor *rows, size_t n, struct cell_arena *arena,
		 struct ml_model_tensor *ret_whole);

/* The reverse; the rows point into WHOLE. 0, -ENOMEM, or -EINVAL unless its first size is N.
 */
int tensor_split(const struct onnx_type *type, const struct ml_model_tensor *whole, size_t n,
		 struct cell_arena *arena, struct ml_model_tensor *ret_rows);

/* One item of any type but text. */
union item {
	float f32;
	double f64;
	int8_t i8;
	uint8_t u8;
	int32_t i32;
	int64_t i64;
};

union item tensor_item(const struct onnx_type *type, const struct ml_model_tensor *tensor,
		       size_t i);
