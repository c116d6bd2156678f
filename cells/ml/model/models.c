/* Which models stay loaded. A program loads its model again when it finds it gone. */
#include "settings.h"
#include "state.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <malloc.h>
#include <string.h>

#define NS_PER_S   UINT64_C(1000000000)
#define MODELS_MAX 256
/* How long an idle model stays: at all; if another version is in use; if its room is needed.
 */
#define KEEP_NS          (3600 * NS_PER_S)
#define KEEP_REPLACED_NS (60 * NS_PER_S)
#define KEEP_CROWDED_NS  (5 * NS_PER_S)
#define TROUBLE_NS       (60 * NS_PER_S)

static bool has_name(const struct model *model, const char *cell, const char *name)
{
	return strcmp(model->id.name, name) == 0 && strcmp(model->info.cell, cell) == 0;
}

struct model *model_find(struct models *models, const struct cell_call *call,
			 const struct ml_model_id *id)
{
	struct model *model;

	list_walk_back(model, &models->all, struct model, node)
		if (has_name(model, cell_call_peer(call)->cell, id->name) &&
		    model->id.is_personal == id->is_personal &&
		    strcmp(model->id.hash, id->hash) == 0 &&
		    strcmp(model->id.data_hash, id->data_hash) == 0)
			return model;
	return NULL;
}

void model_free(struct model *model)
{
	list_unlink(&model->node);
	session_free(model->session);
	cell_arena_deinit(&model->arena);
	free(model);
	(void)malloc_trim(0);
}

static bool has_room(const struct models *models, uint64_t bytes)
{
	const struct model *model;
	size_t n = 0;

	list_walk(model, &models->all, struct model, node) {
		if (model->session || !model->is_ready)
			bytes += model->info.size_bytes;
		n++;
	}
	return n < MODELS_MAX && bytes <= models->room_bytes;
}

static bool room_make(struct models *models, uint64_t bytes)
{
	struct model *model;

	if (bytes > models->room_bytes)
		return false;
	list_walk(model, &models->all, struct model, node)
		if (!model->n_users && cell_now_ns() > model->used_at_ns + KEEP_CROWDED_NS &&
		    !has_room(models, bytes))
			model_free(model);
	return has_room(models, bytes);
}

static int model_name(struct model *model, struct cell_call *call,
		      const struct ml_model_id *id)
{
	int r = message_copy(&model->arena, &ml_model_id_type, id, &model->id,
			     cell_error_slot(call));

	if (r < 0)
		return r;
	model->info.name = model->id.name;
	model->info.cell = cell_arena_strdup(&model->arena, cell_call_peer(call)->cell);
	model->info.version =
		cell_arena_printf(&model->arena, "%.12s%.12s", id->hash, id->data_hash);
	return model->info.cell && model->info.version ? 0 : -ENOMEM;
}

struct model *model_new(struct models *models, struct cell_call *call,
			const struct ml_model_piece *head)
{
	const uint64_t bytes = head->size_bytes + head->data_bytes;
	struct model *model;

	if (!room_make(models, bytes)) {
		(void)cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"no room for the model '%s': a node loads %d models and %" PRIu64
			" MiB; raise " ENV_ROOM " as ml-model(7) shows",
			head->id->name, MODELS_MAX, models->room_bytes >> 20);
		(void)models_note_trouble(models, call);
		return NULL;
	}
	model = calloc(1, sizeof *model);
	if (!model || model_name(model, call, head->id) < 0) {
		if (model)
			model_free(model);
		(void)no_memory(cell_error_slot(call), "a model");
		return NULL;
	}
	model->info.size_bytes = bytes;
	model->models = models;
	model->n_users = 1;
	list_init(&model->queue);
	list_append(&models->all, &model->node);
	return model;
}

void model_release(struct models *models, struct model *model)
{
	model->n_users--;
	model->used_at_ns = cell_now_ns();
	list_move(&models->all, &model->node);
}

static uint64_t keep_ns(const struct models *models, const struct model *model)
{
	const struct model *other;

	list_walk(other, &models->all, struct model, node)
		if (other != model && has_name(other, model->info.cell, model->id.name))
			return KEEP_REPLACED_NS;
	return KEEP_NS;
}

void models_sweep(void *userdata)
{
	struct models *models = userdata;
	const uint64_t now_ns = cell_now_ns();
	uint64_t next_ns = UINT64_MAX;
	struct model *model;

	list_walk(model, &models->all, struct model, node) {
		const uint64_t due_ns = (model->n_users ? now_ns : model->used_at_ns) +
					keep_ns(models, model);

		if (due_ns <= now_ns)
			model_free(model);
		else if (due_ns < next_ns)
			next_ns = due_ns;
	}
	if (models->sweep)
		cell_timer_set(models->sweep, next_ns);
}

int models_note_trouble(struct models *models, const struct cell_call *call)
{
	models->trouble = *cell_error(call);
	models->trouble_until_ns = cell_now_ns() + TROUBLE_NS;
	return models->trouble.code;
}
