#include "tensor.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>

/* A batch may add its numbers in another order. Above 1, this is relative. */
#define TOLERANCE 1e-5

size_t tensor_count(const struct ml_model_tensor *tensor)
{
	int32_t n = 1;

	for (size_t i = 0; i < tensor->n_shape; i++)
		if (tensor->shape[i] < 0 || __builtin_mul_overflow(n, tensor->shape[i], &n))
			return SIZE_MAX;
	return (size_t)n;
}

union item tensor_item(const struct onnx_type *type, const struct ml_model_tensor *tensor,
		       size_t i)
{
	union item item = { .i64 = 0 };

	memcpy(&item, tensor->data + i * type->size_bytes, type->size_bytes);
	return item;
}

/* The items that its data has; 0 if the last one is not whole. */
static size_t items_count(const struct onnx_type *type, const struct ml_model_tensor *tensor)
{
	size_t n = 0;

	if (type->size_bytes)
		return tensor->n_data % type->size_bytes ? 0
							 : tensor->n_data / type->size_bytes;
	for (size_t i = 0; i < tensor->n_data; i++)
		n += !tensor->data[i];
	return n && tensor->data[tensor->n_data - 1] ? 0 : n;
}

static bool shape_fits(const struct onnx_value *input, const struct ml_model_tensor *tensor)
{
	if (tensor->n_shape != input->rank)
		return false;
	for (size_t i = 0; i < input->rank; i++)
		if (input->sizes[i] != ONNX_FREE && input->sizes[i] != tensor->shape[i])
			return false;
	return true;
}

/* The size that the first input with SYMBOL has for it. */
static int64_t symbol_size(const struct onnx_signature *signature,
			   const struct ml_model_tensor *tensors, const char *symbol)
{
	for (size_t i = 0; i < signature->n_inputs; i++)
		for (size_t k = 0; k < signature->inputs[i].rank; k++)
			if (strcmp(signature->inputs[i].symbols[k] ?: "", symbol) == 0)
				return tensors[i].shape[k];
	return 0;
}

int tensors_check(const struct onnx_signature *signature,
		  const struct ml_model_request *request, struct cell_arena *arena,
		  struct cell_error *err)
{
	if (request->n_inputs != signature->n_inputs)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the model has %zu inputs, not %zu", signature->n_inputs,
				 request->n_inputs);
	for (size_t i = 0; i < signature->n_inputs; i++) {
		const struct onnx_value *input = &signature->inputs[i];
		const struct ml_model_tensor *tensor = &request->inputs[i];
		const size_t n = items_count(input->type, tensor);

		if (!n || n != tensor_count(tensor) || !shape_fits(input, tensor))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%zu values do not fit the input '%s', which is %s",
					 n, input->name, onnx_describe(input, arena));
		if (request->may_batch &&
		    (input->sizes[0] != ONNX_FREE || tensor->shape[0] != 1))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the input '%s' is not one row of a batch",
					 input->name);
		for (size_t k = 0; k < input->rank; k++)
			if (input->symbols[k] &&
			    tensor->shape[k] != symbol_size(signature, request->inputs,
							    input->symbols[k]))
				return cell_fail(
					err, CELL_INVALID_ARGUMENT,
					"the input '%s' differs from an earlier one in the size '%s'",
					input->name, input->symbols[k]);
	}
	return 0;
}

bool tensors_have_same_shape(const struct ml_model_tensor *a, const struct ml_model_tensor *b)
{
	if (a->n_shape != b->n_shape)
		return false;
	return !a->n_shape || memcmp(a->shape, b->shape, a->n_shape * sizeof *a->shape) == 0;
}

static bool is_close(double a, double b)
{
	if (!isfinite(a))
		return a == b || (isnan(a) && isnan(b));
	return fabs(a - b) <= TOLERANCE || fabs(a - b) <= TOLERANCE * fabs(a);
}

bool tensors_agree(const struct onnx_type *type, const struct ml_model_tensor *a,
		   const struct ml_model_tensor *b)
{
	if (!tensors_have_same_shape(a, b) || a->n_data != b->n_data)
		return false;
	if (type->code != ONNX_FLOAT && type->code != ONNX_DOUBLE)
		return !a->n_data || memcmp(a->data, b->data, a->n_data) == 0;
	for (size_t i = 0; i < a->n_data / type->size_bytes; i++) {
		const union item x = tensor_item(type, a, i), y = tensor_item(type, b, i);

		if (type->code == ONNX_FLOAT ? !is_close(x.f32, y.f32)
					     : !is_close(x.f64, y.f64))
			return false;
	}
	return true;
}

/* The shape of TENSOR with N_ROWS as its first size. NULL without memory. */
static int64_t *shape_with(const struct ml_model_tensor *tensor, size_t n_rows,
			   struct cell_arena *arena)
{
	int64_t *shape = arena_copy(arena, tensor->shape, tensor->n_shape * sizeof *shape);

	if (shape)
		shape[0] = (int64_t)n_rows;
	return shape;
}

int tensors_join(const struct ml_model_tensor *rows, size_t n, struct cell_arena *arena,
		 struct ml_model_tensor *ret_whole)
{
	struct ml_model_tensor whole = { .shape = shape_with(rows, n, arena),
					 .n_shape = rows->n_shape };
	uint8_t *at;

	for (size_t i = 0; i < n; i++)
		whole.n_data += rows[i].n_data;
	whole.data = at = cell_arena_alloc(arena, whole.n_data);
	if (!at || !whole.shape)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		at = mempcpy(at, rows[i].data, rows[i].n_data);
	*ret_whole = whole;
	return 0;
}

int tensor_split(const struct onnx_type *type, const struct ml_model_tensor *whole, size_t n,
		 struct cell_arena *arena, struct ml_model_tensor *ret_rows)
{
	const size_t n_items = tensor_count(whole) / n;
	struct ml_model_tensor row = *whole;

	if (!whole->n_shape || whole->shape[0] != (int64_t)n)
		return -EINVAL;
	row.shape = shape_with(whole, 1, arena);
	if (!row.shape)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		row.n_data = n_items * type->size_bytes;
		for (size_t k = 0; type->code == ONNX_STRING && k < n_items; k++)
			row.n_data += strlen((const char *)row.data + row.n_data) + 1;
		ret_rows[i] = row;
		row.data += row.n_data;
	}
	return 0;
}
