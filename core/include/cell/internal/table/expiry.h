/* Deleting rows that have expired, for any database. */
#pragma once

#include <cell/call.h>
#include <table.cell.h>

/* Rows in one commit, without those that cascades reach. */
#define EXPIRY_BATCH 256
/* Between two warnings of rows that cannot be deleted. */
#define EXPIRY_REST_MS 10000
/* A lock or a migration may fail a pass. So many in a row fail health. */
#define EXPIRY_FAILED_PASSES_MAX 5
/* Takes the store, the table and the cause. */
#define EXPIRY_FAILURE_TEXT "the expiry of %s/%s fails: %s"

struct expiry_batch {
	struct table_table_ref table;
	int (*commit)(struct cell_call *call, void *self,
		      const struct table_commit_request *in, struct table_committed *out);
	void *self;
	size_t n, n_kept;
	struct cell_error failure; /* why a row stays that no reference holds */
	/* Each row was read as missing. So one that has been written anew stays. */
	struct table_row_read reads[EXPIRY_BATCH];
	struct table_write writes[EXPIRY_BATCH];
};

struct schema;
struct value;

/* Add the row VALUES, of which only the key is left. Returns 0 or -ENOMEM. */
int expiry_add(struct cell_call *call, struct expiry_batch *batch,
	       const struct schema *schema, struct value *values);
/* Delete its rows. Those that cannot be deleted stay, and are counted in n_kept. */
int expiry_delete(struct cell_call *call, struct expiry_batch *batch);
