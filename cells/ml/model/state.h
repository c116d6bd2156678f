/* The loaded models. Only the loop's thread uses this state. */
#pragma once

#include "batch.h"
#include "runtime.h"

#include <cell/internal/workers.h>

struct model {
	struct list node;
	struct models *models;
	struct cell_arena arena; /* for its texts and its signature */
	struct ml_model_id id;
	struct ml_model_loaded info;
	struct onnx_signature signature;
	struct session *session; /* NULL on a server */
	bool is_ready;
	unsigned n_users; /* handlers and tasks; it stays while it has any */
	uint64_t used_at_ns, cpu_ns;

	bool is_steady;     /* the time of a run depends only on the size of its inputs */
	size_t short_bytes; /* the last run was lone and short, with inputs of this size; or 0
			     */
	unsigned n_lone;    /* runs in a row that met no other call */

	bool may_batch; /* some call has said so */
	struct batching batching;
	struct list queue;
	unsigned n_queued, n_runners;
	bool has_new_runner; /* that has taken no call yet */
};

struct models {
	struct list all; /* the least recently used first */
	struct condition load_ended;
	uint64_t room_bytes;
	struct cell_timer *sweep;
	struct workers workers;
	unsigned runners_max; /* of one model */
	const char *server;   /* its URL, or NULL */
	bool is_damaged;      /* by a crash; the process is about to end */
	struct cell_error trouble;
	uint64_t trouble_until_ns;
};

/* ---- models.c ---- */

/* The model ID of CALL's caller, ready or not; or NULL. */
struct model *model_find(struct models *models, const struct cell_call *call,
			 const struct ml_model_id *id);
/* Add the model of HEAD, with one user. It may unload idle ones. NULL: the error is in CALL.
 */
struct model *model_new(struct models *models, struct cell_call *call,
			const struct ml_model_piece *head);
void model_free(struct model *model);
/* One user of MODEL is done. */
void model_release(struct models *models, struct model *model);
/* Unload the models that were idle for too long, and set the timer for the next. */
void models_sweep(void *models);
/* Report the error of CALL in the cell's health for a while. Returns its code. */
int models_note_trouble(struct models *models, const struct cell_call *call);

/* ---- load.c and queue.c: the handlers ---- */

int model_load(struct cell_call *call, void *models, struct ml_model_piece_source *in);
int model_predict(struct cell_call *call, void *models, const struct ml_model_request *in,
		  struct ml_model_prediction *out);

/* ---- server.c: each waits, and leaves its error in CALL ---- */

/* Whether the server has MODEL ready. With NULL: whether it answers at all. */
int server_probe(struct models *models, struct cell_call *call, const struct model *model);
int server_run(struct models *models, struct cell_call *call, const struct model *model,
	       const struct ml_model_tensor *inputs, struct ml_model_tensor *ret_outputs);
