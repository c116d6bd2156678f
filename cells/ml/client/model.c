/* The run-time side of ml::model: members become tensors, and the cell ml runs the model. */
#include "ml.h"

#include "ml_model.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PIECE_BYTES (256 << 10)
#define LOAD_MS     300000
/* The cell may end during a load, or right after it. */
#define LOAD_TRIES 3
/* Each crash of another call may cost two. */
#define PREDICT_TRIES 12

static int no_memory(struct cell_call *call)
{
	return cell_refuse(call, -ENOMEM, "no memory for a prediction");
}

static struct ml_model_id id_of(const struct cell_ml_model *model)
{
	return (struct ml_model_id){ .name = model->name,
				     .hash = model->file.hash,
				     .data_hash = model->data.hash,
				     .is_personal = model->is_personal };
}

/* The program does not read FILE again, so it need not stay in memory. */
static void file_release(const struct cell_ml_file *file)
{
	const uintptr_t mask = (uintptr_t)getpagesize() - 1;
	const uintptr_t start = ((uintptr_t)file->bytes + mask) & ~mask;
	const uintptr_t end = ((uintptr_t)file->bytes + file->n_bytes) & ~mask;

	if (start < end)
		(void)madvise((void *)start, end - start, MADV_DONTNEED);
}

/* The stream keeps any error. */
static void file_send(struct cell_stream *stream, const struct cell_ml_file *file)
{
	for (size_t at = 0; at < file->n_bytes; at += PIECE_BYTES) {
		struct ml_model_piece piece = { .content = file->bytes + at,
						.n_content = file->n_bytes - at };

		if (piece.n_content > PIECE_BYTES)
			piece.n_content = PIECE_BYTES;
		if (cell_stream_send(stream, &piece) < 0)
			break;
	}
	file_release(file);
}

static int load(struct cell_call *call, void *userdata)
{
	const struct cell_ml_model *model = userdata;
	struct ml_model_id id = id_of(model);
	const struct ml_model_piece head = { .id = &id,
					     .size_bytes = model->file.n_bytes,
					     .data_bytes = model->data.n_bytes };
	struct ml_model_runner_load_stream upload =
		ml_model_runner_load_open(cell_within_ms(call, LOAD_MS));

	(void)ml_model_runner_load_send(&upload, &head);
	file_send(upload.stream, &model->file);
	file_send(upload.stream, &model->data);
	return ml_model_runner_load_close(&upload);
}

/* A load ignores the deadline. Otherwise callers with short ones would never finish it. */
int cell_ml_model_load(struct cell_call *call, const struct cell_ml_model *model)
{
	struct cell_ml_model copy = *model;
	int r = CELL_UNAVAILABLE;

	for (int i = 0; i < LOAD_TRIES && r == CELL_UNAVAILABLE; i++)
		r = cell_call_apart(call, load, &copy);
	return r;
}

static int texts_pack(struct cell_call *call, const char *const *texts, size_t n,
		      struct ml_model_tensor *tensor)
{
	char *at;

	for (size_t i = 0; i < n; i++)
		tensor->n_data += strlen(texts[i] ?: "") + 1;
	at = cell_arena_alloc(cell_arena(call), tensor->n_data);
	if (!at)
		return no_memory(call);
	tensor->data = (const uint8_t *)at;
	for (size_t i = 0; i < n; i++)
		at = stpcpy(at, texts[i] ?: "") + 1;
	return 0;
}

static int input_pack(struct cell_call *call, const struct cell_ml_input *input,
		      struct ml_model_tensor *tensor)
{
	int64_t *shape = cell_arena_calloc(cell_arena(call), input->rank + 1, sizeof *shape);
	size_t n_fixed = 1;

	if (!shape)
		return no_memory(call);
	if (input->n_items > INT32_MAX || (input->n_items && !input->items))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the list '%s' has a wrong count", input->name);
	for (size_t i = 0; i < input->rank; i++)
		if (input->shape[i] > 0)
			n_fixed *= (size_t)input->shape[i];
	for (size_t i = 0; i < input->rank; i++)
		shape[i] = input->shape[i] < 0 ? (int64_t)(input->n_items / n_fixed)
					       : input->shape[i];
	*tensor = (struct ml_model_tensor){ .shape = shape,
					    .n_shape = input->rank,
					    .data = input->items,
					    .n_data = input->n_items * input->item_bytes };
	if (!input->item_bytes)
		return texts_pack(call, input->items, input->n_items, tensor);
	return 0;
}

/* The items of TENSOR as an aligned array in CALL. NULL without memory. */
static void *items_unpack(struct cell_call *call, const struct ml_model_tensor *tensor,
			  size_t item_bytes, size_t *ret_n)
{
	char *bytes = cell_arena_alloc(cell_arena(call), tensor->n_data + 1);
	const char **texts;
	size_t n = 0;

	if (!bytes)
		return NULL;
	if (tensor->n_data)
		memcpy(bytes, tensor->data, tensor->n_data);
	if (item_bytes) {
		*ret_n = tensor->n_data / item_bytes;
		return bytes;
	}
	for (size_t i = 0; i < tensor->n_data; i++)
		n += !bytes[i];
	texts = cell_arena_calloc(cell_arena(call), n + 1, sizeof *texts);
	for (size_t i = 0; texts && i < n; i++) {
		texts[i] = bytes;
		bytes += strlen(bytes) + 1;
	}
	*ret_n = n;
	return texts;
}

static int output_unpack(struct cell_call *call, const struct ml_model_tensor *tensor,
			 const struct cell_ml_output *output)
{
	size_t n;
	const void *items = items_unpack(call, tensor, output->item_bytes, &n);

	if (!items)
		return no_memory(call);
	for (size_t i = 0; i < output->rank; i++)
		output->ret_shape[i] = i < tensor->n_shape ? tensor->shape[i] : 1;
	if (output->ret_n) {
		*output->ret_n = n;
		memcpy(output->member, &items, sizeof items);
		return 0;
	}
	if (n != output->n_items)
		return cell_refuse(call, CELL_INTERNAL,
				   "the output '%s' has %zu values, not %zu", output->name, n,
				   output->n_items);
	memcpy(output->member, items, n * (output->item_bytes ?: sizeof(char *)));
	return 0;
}

static int ask(struct cell_call *call, const struct cell_ml_model *model,
	       struct ml_model_request request, struct ml_model_prediction *ret_reply)
{
	for (int i = 0; i < PREDICT_TRIES; i++) {
		int r = ml_model_runner_predict(call, &request, ret_reply);

		if (r == 0 && *ret_reply->server_error)
			return cell_refuse(call, CELL_UNAVAILABLE, "%s",
					   ret_reply->server_error);
		if (r != CELL_UNAVAILABLE && (r < 0 || !ret_reply->needs_load))
			return r;
		/* A batch may have crashed the cell. Alone, the bad input shows. */
		request.may_batch = false;
		r = cell_ml_model_load(call, model);
		if (r < 0)
			return r;
	}
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the model '%s' does not stay loaded; see `cell logs ml`",
			   model->name);
}

int cell_ml_model_predict(struct cell_call *call, const struct cell_ml_model *model,
			  const struct cell_ml_input *inputs,
			  const struct cell_ml_output *outputs)
{
	struct ml_model_tensor *tensors =
		cell_arena_calloc(cell_arena(call), model->n_inputs, sizeof *tensors);
	uint32_t *counts =
		cell_arena_calloc(cell_arena(call), model->n_outputs, sizeof *counts);
	struct ml_model_id id = id_of(model);
	const struct ml_model_request request = { .id = &id,
						  .inputs = tensors,
						  .n_inputs = model->n_inputs,
						  .output_items = counts,
						  .n_output_items = model->n_outputs,
						  .may_batch = model->may_batch };
	struct ml_model_prediction reply;
	int r;

	if (!tensors || !counts)
		return no_memory(call);
	for (size_t i = 0; i < model->n_outputs; i++)
		counts[i] = (uint32_t)outputs[i].n_items;
	for (size_t i = 0; i < model->n_inputs; i++) {
		r = input_pack(call, &inputs[i], &tensors[i]);
		if (r < 0)
			return r;
	}
	r = ask(call, model, request, &reply);
	if (r < 0)
		return r;
	if (reply.n_outputs != model->n_outputs)
		return cell_refuse(call, CELL_INTERNAL, "the model gave %zu outputs, not %zu",
				   reply.n_outputs, model->n_outputs);
	for (size_t i = 0; i < model->n_outputs && r == 0; i++)
		r = output_unpack(call, &reply.outputs[i], &outputs[i]);
	return r;
}
