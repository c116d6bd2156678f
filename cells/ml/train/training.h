/*
 * The stored state of one table: its models, and when the next run is due. Pure. The versions
 * of a TRAINING that is changed must be writable, as decoded ones are.
 */
#pragma once

#include "declaration.h"

#include <cell/internal/due.h>

#define VERSIONS_MAX 10

/* The model for PROGRAM: that of its signature, or else the newest that it covers; or NULL.
 */
const struct ml_version *training_model(const struct ml_training *training,
					const struct ml_declaration *program);
/* The promoted model of SIGNATURE; or NULL. */
const struct ml_version *training_serving(const struct ml_training *training,
					  uint64_t signature);
/* For Version.state. */
const char *training_state_of(const struct ml_training *training,
			      const struct ml_version *version);
/* Why no model serves SIGNATURE. */
const char *training_explain(const struct ml_training *training, uint64_t signature);
/* Whether the last run needs a person. A table that is still filling up does not. */
bool training_has_failed(const struct ml_training *training);

/* Its lease, and its pauses after failed runs. */
struct due_rules training_rules(const struct ml_training *training);
/*
 * The time of the next run, or the end of the lease of the present one. It is 0 if a run is
 * ordered, or if the stored time is from a clock that was ahead of NOW_US.
 */
int64_t training_due_us(const struct ml_training *training, int64_t now_us);

/* Features without a model order a run, as new parameters do. DECLARATION is not copied. */
void training_declare(struct ml_training *training, const struct ml_declaration *declaration);

/* Both end the run. VERSION is promoted if it WINS, and its rival still serves. 0 or -ENOMEM.
 */
int training_add(struct ml_training *training, struct ml_version version, bool wins,
		 struct cell_arena *arena);
void training_fail(struct ml_training *training, const char *error, bool lacks_rows,
		   int64_t now_us);

/* Both return 0, CELL_NOT_FOUND or CELL_FAILED_PRECONDITION. */
int training_promote(struct ml_training *training, uint32_t number, struct cell_error *err);
int training_undo(struct ml_training *training, struct cell_error *err);
