/* skl2onnx declares a wrong size for many models with several targets. */
#include "width.h"

#include "fields.h"

#include <cell/internal/text.h>

#define STEPS_MAX 16

/* These give as many values as their first input has, or a multiple by broadcasting. */
static const char *const keepers[] = { "Identity", "Cast", "Reshape", "Flatten",  "Add",
				       "Sub",      "Mul",  "Div",     "Exp",      "Relu",
				       "Sigmoid",  "Tanh", "Softmax", "Binarizer" };

static const char *text_of(struct part part, struct cell_arena *arena)
{
	return cell_arena_strndup(arena, (const char *)part.at, part_len(&part)) ?: "";
}

static uint64_t attribute(const struct part *node, const char *name)
{
	const struct part it = item_find(node, NODE_ATTRIBUTE, ATTRIBUTE_NAME, name);

	return part_find(&it, ATTRIBUTE_INT).value;
}

/* The columns of the constant matrix by which NODE multiplies, or 0. */
static uint64_t columns_count(const struct part *graph, const struct part *node,
			      struct cell_arena *arena)
{
	struct part name = { 0 }, matrix, size = { 0 };

	for (int i = 0; i < 2; i++)
		if (!field_next(node, NODE_INPUT, &name))
			return 0;
	matrix = item_find(graph, GRAPH_INITIALIZER, TENSOR_NAME, text_of(name, arena));
	for (int i = 0; i < 2; i++)
		if (!field_next(&matrix, TENSOR_SIZES, &size))
			return 0;
	if (numbers_count(&matrix, TENSOR_SIZES) != 2 || size.wire != 0)
		return 0;
	return size.value;
}

uint64_t width_of(struct cell_bytes file, const struct onnx_value *output,
		  struct cell_arena *arena)
{
	const struct part model = { .at = file.at, .end = file.at + file.len };
	const struct part graph = part_find(&model, MODEL_GRAPH);
	const char *name = output->source;

	for (int i = 0; i < STEPS_MAX; i++) {
		const struct part node = item_find(&graph, GRAPH_NODE, NODE_OUTPUT, name);
		const char *op = text_of(part_find(&node, NODE_OP), arena);
		struct part input = { 0 };

		if (strcmp(op, "TreeEnsembleRegressor") == 0)
			return attribute(&node, "n_targets") ?: 1;
		if (strcmp(op, "LinearRegressor") == 0)
			return attribute(&node, "targets") ?: 1;
		if (strcmp(op, "MatMul") == 0)
			return columns_count(&graph, &node, arena) ?: 1;
		if (!strings_have(keepers, sizeof keepers / sizeof *keepers, op) ||
		    !field_next(&node, NODE_INPUT, &input))
			break;
		name = text_of(input, arena);
	}
	return 1;
}
