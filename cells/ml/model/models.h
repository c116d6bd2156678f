/* The half of the cell that runs ONNX models. See ml-model(7). */
#pragma once

#include <cell/call.h>

struct samples;

/* Call it before cell_loop_run(), and before anything loads a C++ library. 0 or a status. */
int models_serve(struct cell_call *call);
/* Call it after cell_loop_run(). */
void models_close(void);

void models_collect(struct samples *samples);

/* Why predictions have failed lately, through no fault of their callers; or NULL. */
const char *models_trouble(void);
