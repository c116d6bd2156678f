#include "onnx.h"

#include "fields.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <ctype.h>
#include <inttypes.h>

#define WIRE_BYTES     2
#define IDENTITIES_MAX 4
#define LFS_POINTER    "version https://git-lfs"

#define refuse(reader, ...) cell_fail((reader)->err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static const struct onnx_type types[] = {
	{ ONNX_FLOAT, 4, "float", "FP32" },    { ONNX_DOUBLE, 8, "double", "FP64" },
	{ ONNX_INT8, 1, "int8_t", "INT8" },    { ONNX_UINT8, 1, "uint8_t", "UINT8" },
	{ ONNX_INT32, 4, "int32_t", "INT32" }, { ONNX_INT64, 8, "int64_t", "INT64" },
	{ ONNX_BOOL, 1, "bool", "BOOL" },      { ONNX_STRING, 0, "const char *", "BYTES" },
};

struct reader {
	struct part model, graph;
	struct onnx_signature signature;
	struct cell_arena *arena;
	bool is_out_of_memory;
	struct cell_error *err;
};

static const struct onnx_type *type_of(uint64_t code)
{
	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		if (types[i].code == code)
			return &types[i];
	return NULL;
}

static const char *text_of(struct reader *reader, const struct part *outer, uint32_t number)
{
	const struct part field = part_find(outer, number);
	const char *text =
		cell_arena_strndup(reader->arena, (const char *)field.at, part_len(&field));

	reader->is_out_of_memory |= !text;
	return text ?: "";
}

static bool is_message(const struct part *outer)
{
	struct part part;

	for (const uint8_t *at = outer->at; at < outer->end;)
		if (!part_next(&at, outer->end, &part) || !part.field)
			return false;
	return true;
}

/* The operator sets come last. A file that is cut between two fields lacks one of them. */
static bool has_operator_sets(struct reader *reader)
{
	const char *known = NULL;

	for (struct part node = { 0 }; field_next(&reader->graph, GRAPH_NODE, &node);) {
		if (known && field_is(&node, NODE_DOMAIN, known))
			continue;
		known = text_of(reader, &node, NODE_DOMAIN);
		if (item_find(&reader->model, MODEL_OPSET, OPSET_DOMAIN, known).field)
			continue;
		/* The default domain has two spellings. */
		if (*known && strcmp(known, "ai.onnx") != 0)
			return false;
		if (!item_find(&reader->model, MODEL_OPSET, OPSET_DOMAIN,
			       *known ? "" : "ai.onnx")
			     .field)
			return false;
	}
	return part_find(&reader->model, MODEL_OPSET).field;
}

static int shape_read(struct reader *reader, const struct part *shape,
		      struct onnx_value *value)
{
	value->has_shape = shape->field;
	for (struct part dimension = { 0 }; field_next(shape, SHAPE_DIMENSION, &dimension);) {
		const int64_t size = (int64_t)part_find(&dimension, DIMENSION_SIZE).value;
		const char *symbol = text_of(reader, &dimension, DIMENSION_SYMBOL);

		if (value->rank == ONNX_RANK_MAX)
			return refuse(reader, "'%s' has more than %d dimensions", value->name,
				      ONNX_RANK_MAX);
		if (size > INT32_MAX / (int64_t)onnx_fixed_count(value))
			return refuse(reader, "'%s' is too large", value->name);
		/* Some exporters write "?" or "None" for a size without a name. */
		if (isalpha((uint8_t)*symbol) && strcmp(symbol, "None") != 0)
			value->symbols[value->rank] = symbol;
		value->sizes[value->rank++] = size > 0 ? size : ONNX_FREE;
	}
	return 0;
}

static int64_t classes_count(const struct part *zipmap)
{
	const struct part labels = part_find(zipmap, NODE_ATTRIBUTE);
	int64_t n = numbers_count(&labels, ATTRIBUTE_INTS);

	for (struct part label = { 0 }; field_next(&labels, ATTRIBUTE_STRINGS, &label);)
		n++;
	return n ?: ONNX_FREE;
}

/* scikit-learn turns its probabilities into maps. Take the tensor that they are made of. */
static int zipmap_read(struct reader *reader, struct onnx_value *value)
{
	for (int i = 0; i <= IDENTITIES_MAX; i++) {
		const struct part node =
			item_find(&reader->graph, GRAPH_NODE, NODE_OUTPUT, value->source);

		value->source = text_of(reader, &node, NODE_INPUT);
		if (field_is(&node, NODE_OP, "Identity"))
			continue;
		if (!field_is(&node, NODE_OP, "ZipMap"))
			break;
		value->type = type_of(ONNX_FLOAT);
		value->has_shape = true;
		value->rank = 2;
		value->sizes[0] = ONNX_FREE;
		value->sizes[1] = classes_count(&node);
		return 0;
	}
	return refuse(reader, "'%s' is not a tensor; export the model with tensors only",
		      value->name);
}

static int value_read(struct reader *reader, const struct part *info,
		      struct onnx_value *value)
{
	const struct part type = part_find(info, VALUE_TYPE);
	const struct part tensor = part_find(&type, TYPE_TENSOR);
	const struct part shape = part_find(&tensor, TYPE_SHAPE);
	const uint64_t code = part_find(&tensor, TYPE_ELEMENT).value;

	if (!tensor.field)
		return zipmap_read(reader, value);
	value->type = type_of(code);
	if (!value->type)
		return refuse(reader,
			      "'%s' has the ONNX type %" PRIu64
			      "; export it as float, double, "
			      "int8, uint8, int32, int64, bool or string",
			      value->name, code);
	return shape_read(reader, &shape, value);
}

static int values_read(struct reader *reader, uint32_t list, struct onnx_value **values,
		       size_t *n)
{
	for (struct part info = { 0 }; field_next(&reader->graph, list, &info);) {
		const char *name = text_of(reader, &info, VALUE_NAME);
		struct onnx_value *value;
		int r;

		/* Older files list their weights among the inputs. */
		if (list == GRAPH_INPUT &&
		    item_find(&reader->graph, GRAPH_INITIALIZER, TENSOR_NAME, name).field)
			continue;
		if (*n == ONNX_VALUES_MAX)
			return refuse(reader, "it has more than %d inputs or outputs",
				      ONNX_VALUES_MAX);
		value = array_push(reader->arena, *values, *n);
		if (!value)
			return no_memory(reader->err, "a model");
		value->name = value->source = name;
		r = value_read(reader, &info, value);
		if (r < 0)
			return r;
	}
	if (*n == 0)
		return refuse(reader, "it needs an input and an output");
	return 0;
}

static const char *external_entry(struct reader *reader, const struct part *tensor,
				  const char *key)
{
	const struct part entry = item_find(tensor, TENSOR_EXTERNAL, ENTRY_KEY, key);

	return text_of(reader, &entry, ENTRY_VALUE);
}

static int external_data_read(struct reader *reader)
{
	struct onnx_signature *signature = &reader->signature;

	for (struct part tensor = { 0 };
	     field_next(&reader->graph, GRAPH_INITIALIZER, &tensor);) {
		const char *path = external_entry(reader, &tensor, "location");
		uint64_t offset, length, end;

		if (!*path)
			continue;
		if (signature->data_path && strcmp(path, signature->data_path) != 0)
			return refuse(
				reader,
				"its weights are in several files; save it with all_tensors_to_one_file=True");
		signature->data_path = path;
		offset = strtoull(external_entry(reader, &tensor, "offset"), NULL, 10);
		length = strtoull(external_entry(reader, &tensor, "length"), NULL, 10);
		if (__builtin_add_overflow(offset, length, &end))
			end = UINT64_MAX;
		if (end > signature->data_bytes)
			signature->data_bytes = end;
	}
	return 0;
}

static int model_read(struct reader *reader)
{
	struct onnx_signature *it = &reader->signature;
	int r;

	reader->graph = part_find(&reader->model, MODEL_GRAPH);
	if (!is_message(&reader->model) || !is_message(&reader->graph) ||
	    !part_len(&reader->graph) || !has_operator_sets(reader))
		return refuse(reader, "it is cut short, damaged, or not an ONNX model");
	r = values_read(reader, GRAPH_INPUT, &it->inputs, &it->n_inputs);
	if (r < 0)
		return r;
	r = values_read(reader, GRAPH_OUTPUT, &it->outputs, &it->n_outputs);
	if (r < 0)
		return r;
	return external_data_read(reader);
}

int onnx_read(struct cell_bytes file, struct cell_arena *arena,
	      struct onnx_signature *ret_signature, struct cell_error *err)
{
	struct reader reader = { .model = { .at = file.at, .end = file.at + file.len },
				 .arena = arena,
				 .err = err };
	int r;

	if (file.len > strlen(LFS_POINTER) &&
	    memcmp(file.at, LFS_POINTER, strlen(LFS_POINTER)) == 0)
		return refuse(&reader, "it is only a pointer of Git LFS; run `git lfs pull`");
	r = model_read(&reader);
	if (reader.is_out_of_memory)
		return no_memory(err, "a model");
	if (r == 0)
		*ret_signature = reader.signature;
	return r;
}

static void field_add(struct strbuf *out, uint32_t number, const char *bytes, size_t len)
{
	uint8_t head[20];
	const uint8_t *end =
		cell_encode_varint(cell_encode_varint(head, number << 3 | WIRE_BYTES), len);

	strbuf_add(out, (const char *)head, (size_t)(end - head));
	strbuf_add(out, bytes, len);
}

/* Protobuf merges a second graph into the first. */
struct cell_bytes onnx_expose_sources(const struct onnx_signature *signature,
				      struct cell_arena *arena)
{
	struct strbuf graph = strbuf_new(arena), model = strbuf_new(arena);

	for (size_t i = 0; i < signature->n_outputs; i++) {
		const struct onnx_value *output = &signature->outputs[i];
		struct strbuf info = strbuf_new(arena);

		if (output->source == output->name)
			continue;
		field_add(&info, VALUE_NAME, output->source, strlen(output->source));
		field_add(&graph, GRAPH_OUTPUT, info.text, info.len);
		model.failed |= info.failed || graph.failed;
	}
	field_add(&model, MODEL_GRAPH, graph.text, graph.len);
	return (struct cell_bytes){ .at = (const uint8_t *)strbuf_text(&model),
				    .len = model.len };
}

const char *onnx_describe(const struct onnx_value *value, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	strbuf_put(&text, "%s[", value->type->c_name);
	for (size_t i = 0; i < value->rank; i++) {
		if (i)
			strbuf_put(&text, ", ");
		if (value->sizes[i] == ONNX_FREE)
			strbuf_put(&text, "%s", value->symbols[i] ?: "?");
		else
			strbuf_put(&text, "%" PRId64, value->sizes[i]);
	}
	strbuf_put(&text, "]");
	return strbuf_text(&text) ?: value->type->c_name;
}

size_t onnx_fixed_count(const struct onnx_value *value)
{
	size_t n = 1;

	for (size_t i = 0; i < value->rank; i++)
		if (value->sizes[i] != ONNX_FREE)
			n *= (size_t)value->sizes[i];
	return n;
}
