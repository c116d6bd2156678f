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

/* A file inside the program. */
struct cell_ml_file {
	const char *hash; /* NULL: there is none */
	const uint8_t *bytes;
	size_t n_bytes;
};

struct cell_ml_model {
	const char *name;
	struct cell_ml_file file, data;
	size_t n_inputs, n_outputs;
	bool may_batch, is_personal;
};

struct cell_ml_input {
	const char *name;
	size_t item_bytes; /* 0: each item is a const char * */
	const void *items;
	size_t n_items;
	size_t rank;
	const int64_t *shape; /* one size may be -1, and follows from n_items */
};

struct cell_ml_output {
	const char *name;
	size_t item_bytes;
	void *member; /* has room for n_items; with ret_n, it is a pointer to set */
	size_t n_items;
	size_t *ret_n;
	size_t rank; /* of ret_shape */
	int64_t *ret_shape;
};

/* Both wait. They return 0, or a status with its text in CALL. */
int cell_ml_model_load(struct cell_call *call, const struct cell_ml_model *model);
int cell_ml_model_predict(struct cell_call *call, const struct cell_ml_model *model,
			  const struct cell_ml_input *inputs,
			  const struct cell_ml_output *outputs);

#ifdef __cplusplus
}
#endif
