/* Takes a model from a program, and makes it ready. */
#include "guard.h"
#include "rows.h"
#include "state.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/offload.h>
#include <malloc.h>
#include <sodium.h>
#include <string.h>

#define FILE_MAX_BYTES (1 << 30)
#define NAME_MAX_BYTES 128

struct load {
	struct model *model;
	struct ml_model_piece head;
	uint8_t *file, *data; /* on the heap */
	bool needs_session;
	struct cell_error err;
};

static int receive(struct cell_call *call, struct ml_model_piece_source *in, size_t size,
		   uint8_t **bytes)
{
	*bytes = malloc(size + 1);
	if (!*bytes)
		return no_memory(cell_error_slot(call), "a model");
	for (size_t at = 0; at < size;) {
		const struct ml_model_piece *piece = ml_model_piece_recv(in);

		if (!piece || !piece->n_content || piece->n_content > size - at)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "the model did not arrive whole");
		memcpy(*bytes + at, piece->content, piece->n_content);
		at += piece->n_content;
	}
	return 0;
}

static bool has_hash(struct cell_bytes file, const char *wanted)
{
	uint8_t hash[crypto_generichash_BYTES];
	char text[2 * sizeof hash + 1];

	if (!*wanted)
		return !file.len;
	(void)crypto_generichash(hash, sizeof hash, file.at, file.len, NULL, 0);
	return strcmp(sodium_bin2hex(text, sizeof text, hash, sizeof hash), wanted) == 0;
}

/* On another thread. */
static int prepare(void *userdata)
{
	struct load *load = userdata;
	struct model *model = load->model;
	const struct cell_bytes data = { .at = load->data, .len = load->head.data_bytes };
	struct cell_bytes file = { .at = load->file, .len = load->head.size_bytes }, more;
	uint8_t *grown;
	int r;

	if (!has_hash(file, model->id.hash) || !has_hash(data, model->id.data_hash))
		return cell_fail(
			&load->err, CELL_FAILED_PRECONDITION,
			"the model changed during the build; build the program again");
	r = onnx_read(file, &model->arena, &model->signature, &load->err);
	if (r < 0 || !load->needs_session)
		return r;
	model->is_steady = rows_are_independent(file, &model->signature, &model->arena);
	more = onnx_expose_sources(&model->signature, &model->arena);
	grown = more.at ? realloc(load->file, file.len + more.len) : NULL;
	if (!grown)
		return no_memory(&load->err, "a model");
	memcpy(grown + file.len, more.at, more.len);
	file.at = load->file = grown;
	file.len += more.len;
	return session_new(&model->session, &model->signature, file, data, &load->err);
}

static int load_run(struct models *models, struct cell_call *call,
		    struct ml_model_piece_source *in, struct load *load)
{
	int r;

	guard_install();
	if (models->server)
		r = server_probe(models, call, load->model);
	else
		r = runtime_open(cell_error_slot(call));
	if (r < 0)
		return models_note_trouble(models, call);
	r = receive(call, in, load->head.size_bytes, &load->file)
		    ?: receive(call, in, load->head.data_bytes, &load->data);
	if (r < 0)
		return r;
	r = cell_offload(call, prepare, load);
	if (load->err.code)
		return cell_refuse(call, load->err.code, "%s", load->err.text);
	return r;
}

static int load_new(struct models *models, struct cell_call *call,
		    struct ml_model_piece_source *in, struct load *load)
{
	int r;

	load->model = model_new(models, call, &load->head);
	if (!load->model)
		return cell_error(call)->code;
	r = load_run(models, call, in, load);
	free(load->file);
	free(load->data);
	condition_wake(&models->load_ended);
	if (r < 0) {
		model_free(load->model);
		return r;
	}
	/* The library has freed its own copies of the file. */
	(void)malloc_trim(0);
	load->model->is_ready = true;
	models->trouble_until_ns = 0;
	model_release(models, load->model);
	models_sweep(models);
	return 0;
}

int model_load(struct cell_call *call, void *self, struct ml_model_piece_source *in)
{
	struct models *models = self;
	const struct ml_model_piece *head = ml_model_piece_recv(in);
	struct load load = { .needs_session = !models->server };
	const struct model *model;
	int r;

	if (!head || !head->id || strlen(head->id->name) > NAME_MAX_BYTES ||
	    head->size_bytes > FILE_MAX_BYTES || head->data_bytes > FILE_MAX_BYTES)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a model needs a name of at most %d bytes, and files of at most 1 GiB",
			NAME_MAX_BYTES);
	r = message_copy(cell_arena(call), &ml_model_piece_type, head, &load.head,
			 cell_error_slot(call));
	while (r == 0 && (model = model_find(models, call, load.head.id))) {
		if (model->is_ready)
			return 0;
		r = condition_wait(&models->load_ended, call);
	}
	if (r < 0)
		return r;
	return load_new(models, call, in, &load);
}
