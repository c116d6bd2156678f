/* ONNX Runtime. After runtime_open(), any thread may call these. */
#pragma once

#include "tensor.h"

struct session;
/* Lets one thread stop the runs of another. */
struct stopper;

/* Load the library, unless that is done. Returns 0, or CELL_FAILED_PRECONDITION with advice.
 */
int runtime_open(struct cell_error *err);
const char *runtime_version(void);
/* The library that the user has installed. NULL: the distribution's. */
const char *runtime_path(void);

/*
 * Load the model FILE with its external DATA. Both may be freed afterwards. Blocks.
 * Returns 0 or CELL_FAILED_PRECONDITION.
 */
int session_new(struct session **ret_session, const struct onnx_signature *signature,
		struct cell_bytes file, struct cell_bytes data, struct cell_error *err);
void session_free(struct session *session);

struct session_run {
	struct session *session;
	const struct onnx_signature *signature;
	struct stopper *stopper;              /* may be NULL */
	const struct ml_model_tensor *inputs; /* they fit the signature */
	struct ml_model_tensor *outputs; /* room for them; their contents go to the arena */
	struct cell_arena *arena;
	/* session_run() sets these. */
	int signal; /* with which the library has crashed, or 0 */
	uint64_t cpu_ns;
};

/* Blocks. Returns 0, CELL_INVALID_ARGUMENT if the model fails, or another status. */
int session_run(struct session_run *run, struct cell_error *err);

/* NULL without memory. The other two accept that. */
struct stopper *stopper_new(void);
void stopper_stop(struct stopper *stopper);
void stopper_free(struct stopper *stopper);
