#include "protocol.h"

#include <cell/internal/json/json.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <jansson.h>
#include <string.h>

static json_t *item_write(enum onnx_code code, union item item)
{
	switch (code) {
	case ONNX_FLOAT: return json_real(item.f32);
	case ONNX_DOUBLE: return json_real(item.f64);
	case ONNX_INT8: return json_integer(item.i8);
	case ONNX_UINT8: return json_integer(item.u8);
	case ONNX_INT32: return json_integer(item.i32);
	case ONNX_BOOL: return json_boolean(item.u8);
	default: return json_integer(item.i64);
	}
}

static json_t *input_write(const struct onnx_value *input,
			   const struct ml_model_tensor *tensor)
{
	json_auto_t *shape = json_array(), *data = json_array();
	const char *text = (const char *)tensor->data;

	for (size_t i = 0; i < tensor->n_shape; i++)
		if (json_array_append_new(shape, json_integer(tensor->shape[i])) < 0)
			return NULL;
	for (size_t i = 0, n = tensor_count(tensor); i < n; i++) {
		json_t *item;

		if (input->type->code == ONNX_STRING) {
			item = json_string(text);
			text += strlen(text) + 1;
		} else {
			item = item_write(input->type->code,
					  tensor_item(input->type, tensor, i));
		}
		if (json_array_append_new(data, item) < 0)
			return NULL;
	}
	return json_pack("{ss ss sO sO}", "name", input->name, "datatype",
			 input->type->protocol_name, "shape", shape, "data", data);
}

static int on_text(const char *text, size_t len, void *body)
{
	strbuf_add(body, text, len);
	return 0;
}

int protocol_write_request(const struct onnx_signature *signature,
			   const struct ml_model_tensor *inputs, struct cell_arena *arena,
			   struct cell_bytes *ret_body, struct cell_error *err)
{
	json_auto_t *request = json_pack("{s[] s[]}", "inputs", "outputs");
	struct strbuf body = strbuf_new(arena);

	for (size_t i = 0; i < signature->n_outputs; i++)
		if (json_array_append_new(json_object_get(request, "outputs"),
					  json_pack("{ss}", "name",
						    signature->outputs[i].name)) < 0)
			return no_memory(err, "a request");
	for (size_t i = 0; i < signature->n_inputs; i++)
		if (json_array_append_new(json_object_get(request, "inputs"),
					  input_write(&signature->inputs[i], &inputs[i])) < 0)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"the input '%s' cannot go to a server: numbers must be finite, and texts UTF-8",
				signature->inputs[i].name);
	if (json_dump_callback(request, on_text, &body, JSON_COMPACT) < 0 || body.failed)
		return no_memory(err, "a request");
	*ret_body = (struct cell_bytes){ .at = (const uint8_t *)body.text, .len = body.len };
	return 0;
}

static bool item_read(enum onnx_code code, const json_t *json, union item *item)
{
	const json_int_t n = json_integer_value(json);

	switch (code) {
	case ONNX_FLOAT:
		item->f32 = (float)json_number_value(json);
		return json_is_number(json);
	case ONNX_DOUBLE: item->f64 = json_number_value(json); return json_is_number(json);
	case ONNX_BOOL: item->u8 = json_is_true(json); return json_is_boolean(json);
	case ONNX_INT8: item->i8 = (int8_t)n; return json_is_integer(json) && item->i8 == n;
	case ONNX_UINT8: item->u8 = (uint8_t)n; return json_is_integer(json) && item->u8 == n;
	case ONNX_INT32:
		item->i32 = (int32_t)n;
		return json_is_integer(json) && item->i32 == n;
	case ONNX_INT64: item->i64 = n; return json_is_integer(json);
	default: return json_is_string(json);
	}
}

/* The data may be flat or nested. */
static bool data_read(const struct onnx_type *type, const json_t *json, struct strbuf *data,
		      size_t *n_items)
{
	union item item;

	for (size_t i = 0; i < json_array_size(json); i++)
		if (!data_read(type, json_array_get(json, i), data, n_items))
			return false;
	if (json_is_array(json))
		return true;
	if (!item_read(type->code, json, &item))
		return false;
	if (type->code == ONNX_STRING)
		strbuf_add(data, json_string_value(json),
			   strlen(json_string_value(json)) + 1);
	else
		strbuf_add(data, (const char *)&item, type->size_bytes);
	++*n_items;
	return true;
}

/* MLServer adds a last size of 1 to a vector, so the rank may be higher than declared. */
static bool shape_read(const struct onnx_value *output, const json_t *json, int64_t *shape)
{
	if (json_array_size(json) > ONNX_RANK_MAX || json_array_size(json) < output->rank)
		return false;
	for (size_t i = 0; i < json_array_size(json); i++) {
		shape[i] = json_integer_value(json_array_get(json, i));
		if (i && i < output->rank && output->sizes[i] != ONNX_FREE &&
		    output->sizes[i] != shape[i])
			return false;
	}
	return true;
}

static const char *text_at(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

static const json_t *output_find(const json_t *reply, const char *name)
{
	const json_t *outputs = json_object_get(reply, "outputs");

	for (size_t i = 0; i < json_array_size(outputs); i++)
		if (strcmp(text_at(json_array_get(outputs, i), "name"), name) == 0)
			return json_array_get(outputs, i);
	return NULL;
}

static int output_read(const struct onnx_value *output, const json_t *json,
		       struct cell_arena *arena, struct ml_model_tensor *tensor,
		       struct cell_error *err)
{
	int64_t *shape = cell_arena_calloc(arena, ONNX_RANK_MAX, sizeof *shape);
	const json_t *sizes = json_object_get(json, "shape");
	struct strbuf data = strbuf_new(arena);
	size_t n_items = 0;

	if (!shape)
		return no_memory(err, "an output");
	tensor->shape = shape;
	tensor->n_shape = json_array_size(sizes);
	if (!shape_read(output, sizes, shape) ||
	    !data_read(output->type, json_object_get(json, "data"), &data, &n_items) ||
	    n_items != tensor_count(tensor))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the server's reply has no output '%s' of %s", output->name,
				 onnx_describe(output, arena));
	tensor->data = (const uint8_t *)data.text;
	tensor->n_data = data.len;
	return data.failed ? no_memory(err, "an output") : 0;
}

/* NULL unless BODY is JSON. */
static json_t *parse(struct cell_bytes body)
{
	json_t *json = NULL;

	if (body.len)
		(void)json_parse(&json, (const char *)body.at, body.len, "", NULL);
	return json;
}

int protocol_read_reply(const struct onnx_signature *signature, struct cell_bytes body,
			struct cell_arena *arena, struct ml_model_tensor *ret_outputs,
			struct cell_error *err)
{
	json_auto_t *reply = parse(body);
	int r = 0;

	for (size_t i = 0; i < signature->n_outputs && r == 0; i++) {
		const struct onnx_value *output = &signature->outputs[i];

		r = output_read(output, output_find(reply, output->name), arena,
				&ret_outputs[i], err);
	}
	return r;
}

const char *protocol_read_error(struct cell_bytes body, struct cell_arena *arena)
{
	json_auto_t *reply = parse(body);
	const char *text = cell_arena_strdup(arena, text_at(reply, "error"));

	return text && *text ? text : "no reason given";
}
