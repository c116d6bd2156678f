/* Predictions of models. See ml-macros(7). */
#pragma once

#include <cell/call.h>
#include <cell/linked.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

/* A feature of ml::train has 32 bits: a float, an enum's value, or the hash of a text. */
#define CELL_ML_ABSENT 0x7fc00000u

uint32_t cell_ml_number(double value);
uint32_t cell_ml_enum(int32_t value);
/* TEXT ends at a NUL, or after MAX bytes. It may be NULL. */
uint32_t cell_ml_text(const char *text, size_t max);

struct cell_ml_answer {
	double value, probability;
	uint32_t version;
};

/* TITLE names the declaration among the linked records of TABLE's program. */
int cell_ml_predict(struct cell_call *call, const struct cell_table *table, const char *title,
		    const uint32_t *features, size_t n, struct cell_ml_answer *ret_answer);
int cell_ml_train(struct cell_call *call, const struct cell_table *table, const char *title);

#ifdef __cplusplus
}
#endif
