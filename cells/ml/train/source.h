/* The program's table, which this cell reads as a named reader. Each function waits. */
#pragma once

#include "dataset.h"

struct source {
	struct schema *schema;
	struct dataset dataset;
};

/*
 * SOURCE is zeroed before, and is closed in any case. CELL_NOT_FOUND if this node has no such
 * table with ml::train. Other errors are those of the engine, and of dataset_init().
 */
int source_open(struct source *source, struct cell_call *call,
		const struct ml_declaration *declaration);
void source_close(struct source *source);

/* Fill the data set, and count the rows in PROGRESS. */
int source_read(struct source *source, struct cell_call *call, struct ml_progress *progress);

enum source_right { SOURCE_READ, SOURCE_OWN };

/* 0 if the caller of the handler CALL has that right to the table. */
int source_check_caller(struct cell_call *call, const struct ml_declaration *declaration,
			enum source_right right);
