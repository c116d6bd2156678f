/*
 * The trainings in a replicated table, and their models in a bucket. Each function waits, and
 * returns 0 or an error. Results live in CALL.
 */
#pragma once

#include "training.h"

#include <cell/table.h>

/* For a watch. Never waits. */
int store_find_table(struct cell_call *call, const struct cell_table **ret_table);

/* CELL_NOT_FOUND if there is none. Reads create no table. */
int store_get(struct cell_call *call, const char *name, struct ml_training *ret_training);
int store_list(struct cell_call *call, const struct ml_training **ret_all, size_t *ret_n);

/* It may run several times. */
typedef int store_change_fn(struct cell_call *call, struct ml_training *training,
			    void *userdata);

/* Apply CHANGE in a transaction. *RET_TRAINING is the outcome; RET_TRAINING may be NULL. */
int store_change(struct cell_call *call, const char *name, store_change_fn *change,
		 void *userdata, struct ml_training *ret_training);
/* Add a training, unless it is there. */
int store_create(struct cell_call *call, const char *name,
		 const struct ml_declaration *declaration);
/* Delete a training with its models. */
int store_delete(struct cell_call *call, const char *name);

int store_put_model(struct cell_call *call, const char *name, uint64_t id,
		    struct cell_bytes blob);
int store_get_model(struct cell_call *call, const char *name,
		    const struct ml_version *version, struct cell_bytes *ret_blob);
/* Delete the blobs that belong to no version, and not to the present run. */
int store_prune(struct cell_call *call, const char *name);
