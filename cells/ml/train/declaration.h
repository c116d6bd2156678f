/* The members of a table that a model learns from. Pure. */
#pragma once

#include <cell/cell.h>
#include <ml.cell.h>
#include <table.cell.h>

/* It stands before the name of a training, among the things that a program declares. ml.facts
 * has the word, too. A user's own provider named ml does not use it. */
#define TRAINING_TITLE "cell-training "

/* With these limits, XGBoost's histograms and trees fit into memory. */
#define FEATURES_MAX 200
#define CLASSES_MAX  64
#define ROUNDS_MAX   2000
#define DEPTH_MAX    8
#define LEAVES_MAX   500000
#define EVERY_MIN_MS 1000
#define EVERY_MAX_MS (3660 * INT64_C(86400000))

/* Why COLUMN of TABLE is no feature, such as "a key". NULL if it is one. */
const char *feature_obstacle(const struct table_table *table,
			     const struct table_column *column);
/* The same for the target. */
const char *target_obstacle(const struct table_table *table,
			    const struct table_column *column);
enum ml_kind feature_kind(const struct table_column *column);

uint64_t declaration_sign(const struct ml_declaration *declaration,
			  const struct table_table *table);
/* The numbers that a model gives for each row. */
size_t declaration_outputs(const struct ml_declaration *declaration);

/* Whether PROGRAM has the target of MODEL, and all of its features. */
bool declaration_covers(const struct ml_declaration *program,
			const struct ml_declaration *model);
/* The same. It also picks the features of MODEL FROM those of PROGRAM, and writes them to TO.
 */
bool declaration_select(const struct ml_declaration *program,
			const struct ml_declaration *model, const uint32_t *from,
			uint32_t to[static FEATURES_MAX]);
/* Whether MODEL has learned a member that is personal or secret in PROGRAM. */
bool declaration_forbids(const struct ml_declaration *program,
			 const struct ml_declaration *model);

/* Both return 0, -ENOMEM or CELL_INVALID_ARGUMENT. The results live in ARENA. */
int declaration_check(const struct ml_declaration *declaration, struct cell_error *err);
int declaration_parse(struct cell_arena *arena, struct cell_bytes bytes,
		      struct ml_declaration *ret, const char **ret_name,
		      struct cell_error *err);
