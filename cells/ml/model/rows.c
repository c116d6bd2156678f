#include "rows.h"

#include "fields.h"

#include <cell/internal/array.h>

/* The search for a name is linear. */
#define TENSORS_MAX 4096
#define CLASSIFIERS "LinearClassifier SVMClassifier TreeEnsembleClassifier "

/* A tensor of the graph: rows, or a constant. */
struct tensor {
	struct part name;
	bool has_rows; /* its first dimension is the batch */
	int64_t rank;
	bool begins_with_one; /* a constant's first size is 1 */
};

struct proof {
	struct cell_arena *arena;
	struct tensor *tensors;
	size_t n_tensors;
};

struct node {
	struct part part;
	struct tensor *inputs;
	size_t n_inputs, n_with_rows;
};

/* NAMES has a space after each. */
static bool is_one_of(const struct part *node, const char *names)
{
	const struct part op = part_find(node, NODE_OP);

	for (; *names; names = strchr(names, ' ') + 1)
		if (strcspn(names, " ") == part_len(&op) &&
		    memcmp(names, op.at, part_len(&op)) == 0)
			return true;
	return false;
}

static int64_t attribute(const struct node *node, const char *name, int64_t fallback)
{
	const struct part it = item_find(&node->part, NODE_ATTRIBUTE, ATTRIBUTE_NAME, name);

	return it.field ? (int64_t)part_find(&it, ATTRIBUTE_INT).value : fallback;
}

/* Each of these gives the rank of NODE's last output, or 0 if rows may mix. */

static int64_t rank_after_broadcast(const struct node *node)
{
	const struct tensor *end = node->inputs + node->n_inputs;
	int64_t rank = 0;

	for (const struct tensor *it = node->inputs; it < end; it++)
		if (it->rank > rank)
			rank = it->rank;
	for (const struct tensor *it = node->inputs; it < end; it++)
		if (it->has_rows != (it->rank == rank && !it->begins_with_one))
			return 0;
	return rank;
}

static int64_t rank_along_axis(const struct node *node, int64_t fallback)
{
	const int64_t axis = attribute(node, "axis", fallback), rank = node->inputs[0].rank;

	return axis == 0 || axis <= -rank ? 0 : rank_after_broadcast(node);
}

/* Only the first input has rows, and those are not single items. */
static int64_t rank_after_layer(const struct node *node)
{
	const struct tensor *in = node->inputs;
	const struct part *op = &node->part;

	if (is_one_of(op, "Conv MaxPool AveragePool GlobalMaxPool GlobalAveragePool "
			  "BatchNormalization "))
		return in->rank;
	if (is_one_of(op, "MatMul ") && node->n_inputs == 2 && in[1].rank == 2)
		return in->rank;
	if (is_one_of(op, "Flatten ") && attribute(node, "axis", 1) == 1)
		return 2;
	if (is_one_of(op, "ArgMax ArgMin ") && rank_along_axis(node, 0))
		return in->rank - !attribute(node, "keepdims", 1);
	if (in->rank != 2)
		return 0;
	if (is_one_of(op, "Gemm ") && !attribute(node, "transA", 0) &&
	    (node->n_inputs < 3 || in[2].rank < 2 || in[2].begins_with_one))
		return 2;
	if (is_one_of(op, "Scaler Normalizer Imputer ZipMap ArrayFeatureExtractor "
			  "LinearRegressor SVMRegressor TreeEnsembleRegressor " CLASSIFIERS))
		return 2;
	return 0;
}

static int64_t rank_after(const struct node *node)
{
	const struct tensor *in = node->inputs;
	const struct part *op = &node->part;

	if (is_one_of(
		    op,
		    "Identity Cast Abs Neg Exp Log Sqrt Erf Add Sub Mul Div Pow Min Max Sum "
		    "Clip Equal Less Greater And Or Not Where Relu LeakyRelu Elu Gelu Tanh "
		    "Sigmoid HardSigmoid HardSwish Softplus Binarizer LabelEncoder "))
		return rank_after_broadcast(node);
	if (is_one_of(op, "Concat ") && node->n_with_rows == node->n_inputs)
		return rank_along_axis(node, 0);
	if (node->n_with_rows > 1)
		return 0;
	if (is_one_of(op, "Gather ") && !in->has_rows && !attribute(node, "axis", 0))
		return in->rank - 1 + in[1].rank;
	if (!in->has_rows || in->rank < 2)
		return 0;
	if (is_one_of(op, "Softmax LogSoftmax LayerNormalization "))
		return rank_along_axis(node, -1);
	return rank_after_layer(node);
}

static const struct tensor *find(const struct proof *proof, const struct part *name)
{
	for (size_t i = proof->n_tensors; i--;) {
		const struct tensor *it = &proof->tensors[i];

		if (part_len(&it->name) == part_len(name) &&
		    memcmp(it->name.at, name->at, part_len(name)) == 0)
			return it;
	}
	return NULL;
}

static bool add(struct proof *proof, struct tensor tensor)
{
	struct tensor *slot = array_push(proof->arena, proof->tensors, proof->n_tensors);

	if (slot)
		*slot = tensor;
	return slot && proof->n_tensors < TENSORS_MAX;
}

static bool constant_add(struct proof *proof, struct part name, const struct part *value)
{
	struct part first = { 0 };

	(void)field_next(value, TENSOR_SIZES, &first);
	return add(proof,
		   (struct tensor){ .name = name,
				    .rank = numbers_count(value, TENSOR_SIZES),
				    .begins_with_one = first.field == TENSOR_SIZES &&
						       part_len(&first) && *first.at == 1 });
}

static bool inputs_find(const struct proof *proof, struct node *node)
{
	for (struct part name = { 0 }; field_next(&node->part, NODE_INPUT, &name);) {
		struct tensor *input = array_push(proof->arena, node->inputs, node->n_inputs);
		const struct tensor *known = find(proof, &name);

		/* An input without a name is left out. */
		if (!input || (!known && part_len(&name)))
			return false;
		if (known)
			*input = *known;
		node->n_with_rows += input->has_rows;
	}
	return node->n_with_rows > 0;
}

static bool node_add(struct proof *proof, const struct part *part)
{
	const struct part value = item_find(part, NODE_ATTRIBUTE, ATTRIBUTE_NAME, "value");
	const struct part constant = part_find(&value, ATTRIBUTE_TENSOR);
	struct tensor output = { .has_rows = true, .rank = 1 };
	struct node node = { .part = *part };

	if (!field_is(part, NODE_DOMAIN, "") && !field_is(part, NODE_DOMAIN, "ai.onnx.ml"))
		return false;
	if (!field_next(part, NODE_OUTPUT, &output.name))
		return false;
	if (is_one_of(part, "Constant "))
		return constant.field && constant_add(proof, output.name, &constant);
	if (!inputs_find(proof, &node))
		return false;
	/* A classifier gives labels first. Other further outputs may span the batch. */
	if (is_one_of(part, CLASSIFIERS) &&
	    !(add(proof, output) && field_next(part, NODE_OUTPUT, &output.name)))
		return false;
	output.rank = rank_after(&node);
	return output.rank > 0 && add(proof, output) &&
	       !field_next(part, NODE_OUTPUT, &output.name);
}

static struct part graph_of(struct cell_bytes file)
{
	return part_find(&(struct part){ .at = file.at, .end = file.at + file.len },
			 MODEL_GRAPH);
}

static struct part name_of(const struct onnx_value *value)
{
	const uint8_t *name = (const uint8_t *)value->name;

	return (struct part){ .at = name, .end = name + strlen(value->name) };
}

bool rows_are_independent(struct cell_bytes file, const struct onnx_signature *signature,
			  struct cell_arena *arena)
{
	const struct part graph = graph_of(file);
	struct proof proof = { .arena = arena };

	for (struct part it = { 0 }; field_next(&graph, GRAPH_INITIALIZER, &it);)
		if (!constant_add(&proof, part_find(&it, TENSOR_NAME), &it))
			return false;
	for (size_t i = 0; i < signature->n_inputs; i++)
		if (!add(&proof,
			 (struct tensor){ .name = name_of(&signature->inputs[i]),
					  .has_rows = true,
					  .rank = (int64_t)signature->inputs[i].rank }))
			return false;
	for (struct part it = { 0 }; field_next(&graph, GRAPH_NODE, &it);)
		if (!node_add(&proof, &it))
			return false;
	for (size_t i = 0; i < signature->n_outputs; i++) {
		const struct part name = name_of(&signature->outputs[i]);
		const struct tensor *output = find(&proof, &name);

		if (!output || !output->has_rows)
			return false;
	}
	return true;
}

bool rows_share_a_scale(struct cell_bytes file)
{
	const struct part graph = graph_of(file);

	for (struct part it = { 0 }; field_next(&graph, GRAPH_NODE, &it);)
		if (is_one_of(
			    &it,
			    "DynamicQuantizeLinear DynamicQuantizeMatMul DynamicQuantizeLSTM "))
			return true;
	return false;
}
