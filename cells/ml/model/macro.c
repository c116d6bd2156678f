#include "macro.h"

#include "bind.h"
#include "rows.h"
#include "width.h"

#include <cell/internal/macrocheck.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* A larger output is a list, since predictions lie on the stacks of handlers. */
#define ARRAY_ITEMS_MAX 1024

/* An output as a member of the prediction. */
struct result {
	const char *name;
	size_t n_items; /* 0 for a list */
	bool has_shape; /* its count does not tell its shape */
};

struct arguments {
	struct cell_file_argument file, data;
	bool batch;
	/* model_check() sets the rest. */
	bool is_one_row, is_personal;
	const struct macro_value *file_id, *data_id;
	struct onnx_signature signature;
	struct binding *bindings;
	struct result *results;
};

#define INTO(member) CELL_KIT_INTO(struct arguments, member)

const struct cell_kit_argument model_arguments[] = {
	{ "file", CELL_KIT_FILE, INTO(file), .is_positional = true, .is_required = true,
	  .doc = "the ONNX model" },
	{ "data", CELL_KIT_FILE, INTO(data), .doc = "its external data, if it has any" },
	{ "batch", CELL_KIT_FLAG, INTO(batch),
	  .doc = "a free first dimension counts independent rows" },
	{ 0 },
};

static const char start_text[] =
	"static int cell_ml_model_start_$NOUN$(struct cell_call *call, void *self)\n"
	"{\n\t(void)self;\n\treturn cell_ml_model_load(call, &cell_ml_model_of_$NOUN$);\n}\n\n"
	"static const struct cell_linked_hook cell_ml_model_hook_$NOUN$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"model $NOUN$\", cell_ml_model_start_$NOUN$\n};\n"
	"CELL_LINK(cell_ml_model_link_$NOUN$, cell_ml_model_hook_$NOUN$);\n\n";

static const char head_text[] =
	"__attribute__((unused)) static inline int $NOUN$_predict(struct cell_call *call,\n"
	"\tconst struct $NOUN$ *in, struct $NOUN$_prediction *out)\n{\n";

/* The value in which cellc gives the hash and the size of the file ARGUMENT; or NULL. */
static const struct macro_value *file_id(struct cell_macro_work *work,
					 const struct macro_attribute *mine,
					 const char *argument)
{
	const struct macro_value *file = cell_macro_argument(work, mine, argument);

	if (!file)
		return NULL;
	return cell_macro_next(mine, file, cell_macro_next(mine, file, NULL));
}

static int data_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const struct arguments *it)
{
	const struct macro_value *data = cell_macro_argument(work, mine, "data");
	const char *path = it->signature.data_path, *slash = strrchr(it->file.path, '/');

	if (path && !it->data_id)
		return cell_macro_refuse(
			work, mine, NULL,
			"the model has its weights in another file; add data = \"%.*s%s\"",
			slash ? (int)(slash + 1 - it->file.path) : 0, it->file.path, path);
	if (!path && data)
		return cell_macro_refuse(work, mine, data, "the model has no external data");
	if (path && (uint64_t)it->data_id->integer < it->signature.data_bytes)
		return cell_macro_refuse(work, mine, data,
					 "'%s' is cut short: the model needs %" PRIu64
					 " bytes of it",
					 it->data.path, it->signature.data_bytes);
	return 0;
}

/* Whether a call gives one row of the free first dimension of input I. */
static bool is_one_row(const struct arguments *it, size_t i)
{
	return it->signature.inputs[i].sizes[0] == ONNX_FREE && it->bindings[i].shape[0] == 1;
}

/* Whether the free first size of OUTPUT is 1 for each call. */
static bool gives_one_row(const struct arguments *it, const struct onnx_value *output)
{
	for (size_t i = 0; output->symbols[0] && i < it->signature.n_inputs; i++)
		if (is_one_row(it, i) &&
		    strcmp(it->signature.inputs[i].symbols[0] ?: "", output->symbols[0]) == 0)
			return true;
	return it->is_one_row;
}

/* Calls run together only by a proof, or on the user's word. */
static int batch_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       struct cell_bytes file, struct arguments *it)
{
	const struct macro_value *said = cell_macro_argument(work, mine, "batch");

	it->is_one_row = !said || it->batch;
	for (size_t i = 0; i < it->signature.n_inputs; i++)
		it->is_one_row &= is_one_row(it, i);
	if (it->batch && !it->is_one_row)
		return cell_macro_refuse(
			work, mine, said,
			"for batches, a call must give one row of each input's free first dimension");
	if (it->batch && rows_share_a_scale(file))
		return cell_macro_refuse(
			work, mine, said,
			"the model quantizes dynamically, so the calls of a batch would change each other's results");
	if (!said && it->is_one_row)
		it->batch = rows_are_independent(file, &it->signature,
						 cell_arena(cell_macro_call(work)));
	return 0;
}

static int results_make(struct cell_macro_work *work, const struct macro_attribute *mine,
			struct arguments *it)
{
	it->results = cell_arena_calloc(cell_arena(cell_macro_call(work)),
					it->signature.n_outputs, sizeof *it->results);
	if (!it->results)
		return -ENOMEM;
	for (size_t i = 0; i < it->signature.n_outputs; i++) {
		const struct onnx_value *output = &it->signature.outputs[i];
		struct result *result = &it->results[i];
		size_t n_free = 0;

		for (size_t k = gives_one_row(it, output); k < output->rank; k++)
			n_free += output->sizes[k] == ONNX_FREE;
		if (output->has_shape && !n_free &&
		    onnx_fixed_count(output) <= ARRAY_ITEMS_MAX)
			result->n_items = onnx_fixed_count(output);
		result->has_shape = n_free > 1;
		result->name = bind_name(work, output->name);
		if (!result->name)
			return -ENOMEM;
		for (size_t k = 0; k < i; k++)
			if (strcmp(it->results[k].name, result->name) == 0)
				return cell_macro_refuse(
					work, mine, NULL,
					"two outputs of the model are '%s' in C; rename one",
					result->name);
	}
	return 0;
}

/* Each prediction would fail, because its member is too small or too large. */
static int widths_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			struct cell_bytes file, const struct arguments *it)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(work));

	for (size_t i = 0; i < it->signature.n_outputs; i++) {
		const struct onnx_value *output = &it->signature.outputs[i];
		const uint64_t width = width_of(file, output, arena);

		if (it->results[i].n_items % width == 0)
			continue;
		(void)cell_macro_refuse(work, mine, NULL,
					"the model declares '%s' as %s, but computes %" PRIu64
					" values for each row",
					output->name, onnx_describe(output, arena), width);
		cell_macro_note(work,
				"export it with the shape [None, %" PRIu64
				"]; skl2onnx takes that in final_types",
				width);
		return CELL_INVALID_ARGUMENT;
	}
	return 0;
}

int model_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		void *arguments, struct cell_wrapper *)
{
	struct arguments *it = arguments;
	const struct cell_bytes file = { .at = it->file.bytes, .len = it->file.n_bytes };
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	struct cell_error err;
	int r;

	if (!type || !*type->tag)
		return cell_macro_refuse(work, mine, NULL, "the struct needs a name");
	it->file_id = file_id(work, mine, "file");
	it->data_id = file_id(work, mine, "data");
	if (!it->file_id)
		return cell_macro_refuse(work, mine, NULL,
					 "this cellc is too old for models; upgrade it");
	if (onnx_read(file, cell_arena(cell_macro_call(work)), &it->signature, &err) < 0)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "file"),
					 "cannot use '%s': %s", it->file.path, err.text);
	r = data_check(work, mine, it);
	if (r < 0)
		return r;
	r = bind_inputs(work, mine, &it->signature, &it->bindings);
	if (r < 0)
		return r;
	for (size_t i = 0; i < type->n_members; i++)
		it->is_personal |= macro_is_secret(&type->members[i]);
	r = batch_check(work, mine, file, it) ?: results_make(work, mine, it);
	return r ?: widths_check(work, mine, file, it);
}

int model_plan(struct cell_macro_work *work, const struct macro_attribute *mine, const void *)
{
	const char *name = cell_macro_declaration(work)->name;

	return cell_plan_tag(work, mine, "%s_prediction", name)
		       ?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_predict",
					   name);
}

static void member_put(struct cell_piece *piece, const struct onnx_value *output,
		       const struct result *result)
{
	const char *type = output->type->c_name, *name = result->name;

	if (result->n_items == 1)
		cell_piece_put(piece, "\t%s %s;\n", type, name);
	else if (result->n_items)
		cell_piece_put(piece, "\t%s %s[%zu];\n", type, name, result->n_items);
	else
		cell_piece_put(piece, "\tsize_t n_%s;\n\t%s const *%s;\n", name, type, name);
	if (result->has_shape)
		cell_piece_put(piece, "\tint64_t %s_shape[%zu];\n", name, output->rank);
}

static void file_put(struct cell_piece *piece, const char *member,
		     const struct macro_value *id)
{
	cell_piece_put(piece, "\t.%s = { \"%s\",\n\t\tcell_file_%s, %" PRId64 " },\n", member,
		       id->text, id->text, id->integer);
}

static void model_put(struct cell_piece *piece, const struct arguments *it)
{
	cell_piece_put(piece, "extern const uint8_t cell_file_%s[];\n", it->file_id->text);
	if (it->data_id)
		cell_piece_put(piece, "extern const uint8_t cell_file_%s[];\n",
			       it->data_id->text);
	cell_kit_put(
		piece,
		"static const struct cell_ml_model cell_ml_model_of_$NOUN$ = {\n\t.name = \"$NOUN$\",\n");
	file_put(piece, "file", it->file_id);
	if (it->data_id)
		file_put(piece, "data", it->data_id);
	cell_piece_put(
		piece,
		"\t.n_inputs = %zu, .n_outputs = %zu, .may_batch = %d, .is_personal = %d\n};\n\n",
		it->signature.n_inputs, it->signature.n_outputs, it->batch, it->is_personal);
}

static void input_put(struct cell_piece *piece, const struct onnx_value *input,
		      const struct binding *binding)
{
	const char *name = binding->member;

	cell_piece_put(piece, "\t\t{ .name = \"%s\", .item_bytes = %zu, ", name,
		       input->type->size_bytes);
	if (binding->n_items)
		cell_piece_put(piece, ".items = &in->%s, .n_items = %zu", name,
			       binding->n_items);
	else
		cell_piece_put(piece, ".items = in->%s, .n_items = in->n_%s", name, name);
	if (input->rank) {
		cell_piece_put(piece, ",\n\t\t  .rank = %zu, .shape = (const int64_t[]){",
			       input->rank);
		for (size_t i = 0; i < input->rank; i++)
			cell_piece_put(piece, " %" PRId64 ",", binding->shape[i]);
		cell_piece_put(piece, " }");
	}
	cell_piece_put(piece, " },\n");
}

static void output_put(struct cell_piece *piece, const struct onnx_value *output,
		       const struct result *result)
{
	const char *name = result->name;

	cell_piece_put(piece, "\t\t{ .name = \"%s\", .item_bytes = %zu, .member = &out->%s, ",
		       name, output->type->size_bytes, name);
	if (result->n_items)
		cell_piece_put(piece, ".n_items = %zu", result->n_items);
	else
		cell_piece_put(piece, ".ret_n = &out->n_%s", name);
	if (result->has_shape)
		cell_piece_put(piece, ", .rank = %zu, .ret_shape = out->%s_shape",
			       output->rank, name);
	cell_piece_put(piece, " },\n");
}

int model_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const struct arguments *it = arguments;
	const struct onnx_signature *signature = &it->signature;
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);

	cell_kit_put(piece, "struct $NOUN$_prediction {\n");
	for (size_t i = 0; i < signature->n_outputs; i++)
		member_put(piece, &signature->outputs[i], &it->results[i]);
	cell_piece_put(piece, "};\n\n");
	model_put(piece, it);
	cell_kit_put(piece, start_text);
	cell_kit_put(piece, head_text);
	cell_piece_put(piece, "\tconst struct cell_ml_input inputs[] = {\n");
	for (size_t i = 0; i < signature->n_inputs; i++)
		input_put(piece, &signature->inputs[i], &it->bindings[i]);
	cell_piece_put(piece, "\t};\n\tconst struct cell_ml_output outputs[] = {\n");
	for (size_t i = 0; i < signature->n_outputs; i++)
		output_put(piece, &signature->outputs[i], &it->results[i]);
	cell_kit_put(
		piece,
		"\t};\n\n\treturn cell_ml_model_predict(call, &cell_ml_model_of_$NOUN$, inputs, outputs);\n}\n");
	return 0;
}
