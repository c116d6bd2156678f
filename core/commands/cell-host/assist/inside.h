/* The files of this folder share these declarations. */
#pragma once

#include "../host.h"
#include "layout.h"
#include "types.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/linked.h>
#include <cell/own.h>

/* Far more than a program has. They end one that sends the same again and again. */
#define ASSIST_SCHEMAS_MAX 1024
#define ASSIST_TABLES_MAX  512
#define ASSIST_BUCKETS_MAX 512

#define TRACE_BYTES 25

/* It lives in the arena of its schema. */
struct held_table {
	const struct type *type;
	struct schema *schema;
	struct layout layout;
	struct cell_table table;
	struct cell_provision provision;
};

struct known_topic {
	const char *name;
	const struct type *type;
};

struct assist {
	struct host *host;
	struct cell_arena arena;
	ev_io listener;
	struct wheel_timer again; /* after accept() has failed */
	struct cell_service service;
	struct cell_method methods[3];

	const struct types **schemas;
	size_t n_schemas;

	/* `hint`, and the `provision` of each table. libcell keeps pointers into this array. */
	const struct cell_linked *records[1 + ASSIST_TABLES_MAX];
	struct cell_own_hint hint;
	size_t n_tables;
	struct held_bucket *buckets;
	size_t n_buckets;
	bool is_declaring;
	struct cell_error refusal; /* of the last declaration; code 0 = none */
	struct cell_ref *engines;  /* one for each; the default one is first */
	size_t n_engines;

	unsigned n_lockers; /* calls of Block that have taken a lock */
	bool has_led;
	uint32_t lease_s; /* the shortest that is watched; 0 = none */

	struct known_topic *topics;
	size_t n_topics;
	uint64_t n_dropped, quiet_until_ns; /* of telemetry */
};

/* One step. Its result lives in CALL. */
struct step {
	struct assist *assist;
	struct cell_call *call;
	const struct assist_step *in;
	struct assist_result *out;
	const struct type *type;       /* if its operation has one */
	const struct held_table *held; /* if that is a table */
};

/* Functions that return an int give 0, or an error that is in the call. */

/* ---- assist.c ---- */

/* The message that the program means. NULL: the error is in the call. */
const struct type *step_type(const struct step *step, const struct assist_type *meant);
/* CALL with the deadline and the trace of IN. */
struct cell_call *step_call(struct cell_call *call, const struct assist_step *in);
/* Run a STEP that neither enters nor leaves a block. */
int step_run(struct step *step);
/* Put the error R of CALL into OUT. Does nothing if R is 0. */
void result_fail(struct assist_result *out, struct cell_call *call, int r);

/* ---- block.c ---- */

int block_serve(struct cell_call *call, void *self, struct assist_step_source *in,
		struct assist_result_sink *out);

/* ---- catalog.c ---- */

static inline const struct cell_linked *const *records_end(const struct assist *assist)
{
	return assist->records + 1 + assist->n_tables;
}

const struct held_table *held_at(const struct assist *assist, size_t i);
/* NULL unless TYPE is declared. */
const struct held_table *held_find(const struct assist *assist, const struct type *type);
int step_declare(const struct step *step);

/* ---- rows.c ---- */

int step_get(const struct step *step);
int step_write(const struct step *step);
int step_delete(const struct step *step);
int step_increment(const struct step *step);
int step_scan(const struct step *step);

/* A zeroed row. NULL: the error is in the call. */
void *row_new(const struct step *step, const struct layout *layout);
/* Add ROW to the result, and its size to *BYTES. */
int row_give(const struct step *step, const struct layout *layout, const void *row,
	     size_t *bytes);

/* ---- sql.c ---- */

int step_query(const struct step *step);
int step_exec(const struct step *step);

/* ---- bucket.c ---- */

int step_bucket(const struct step *step);
/* Declare the new buckets, after the tables. Waits. */
int buckets_declare(struct assist *assist, struct cell_call *call);
/* Tell `cell deploy` of them. */
int buckets_describe(struct assist *assist, struct cell_call *call);
/* The bucket that the step names. NULL: FAILED_PRECONDITION is in the call. */
const struct cell_blob_bucket *step_find_bucket(const struct step *step);

/* ---- blob.c ---- */

/* The object that a block writes or reads. At most one of these is set. */
struct open_blob {
	struct cell_blob_writer *writer;
	struct cell_blob_reader *reader;
};

int step_blob_stat(const struct step *step);
int step_blob_list(const struct step *step);
int step_blob_delete(const struct step *step);
int blob_enter(const struct step *step, struct open_blob *blob);
int blob_step(const struct step *step, const struct open_blob *blob);
/* End BLOB, whose block ends with STATUS. Returns the block's result. */
int blob_leave(const struct open_blob *blob, int status);

/* ---- send.c ---- */

int step_publish(const struct step *step);
int step_start_job(const struct step *step);
int step_send_mail(const struct step *step);
int step_span(const struct step *step);
int step_sample(const struct step *step);
