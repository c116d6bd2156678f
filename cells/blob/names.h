/* The cell's use of the programs' tables. These wait; results live in the call. */
#pragma once

#include "program.h"

/* Carry out REQUEST if this node has the bucket's table. Otherwise REPLY gets no bucket. */
int names_serve(struct blob *blob, struct cell_call *call,
		const struct blob_name_request *request, struct blob_name_reply *reply);

/* The same on whichever server has the table. CELL_NOT_FOUND if none has. */
int names_ask(struct blob *blob, struct cell_call *call,
	      const struct blob_name_request *request, struct blob_name_reply *reply);

#define WALK_ROWS 256

/* Up to WALK_ROWS rows, and at least one. */
struct page {
	struct blob_program program;
	struct rows rows;
	const struct blob_row *at;
	size_t n;
};

/* It may change the table. The call is rewound after it. */
typedef int page_fn(struct cell_call *call, const struct page *page, void *userdata);

/* Call FN for PROGRAM's rows of KIND. A table that this node does not have is empty. */
int names_walk(struct cell_call *call, struct blob_program program, enum row_kind kind,
	       page_fn *fn, void *userdata);

/* The same for all programs. It goes on after one has failed, and returns the first error. */
int names_walk_all(struct blob *blob, struct cell_call *call, enum row_kind kind, page_fn *fn,
		   void *userdata);

/* ---- bucket.c ---- */

int bucket_decode(struct cell_arena *arena, const struct blob_row *row,
		  struct blob_bucket *ret_bucket, struct cell_error *err);

/* Write BUCKET's row. While a release has set that row, only a release changes it. */
int bucket_store(struct blob *blob, struct cell_call *call, const struct blob_bucket *bucket,
		 bool is_of_release);

/* The bucket stays as it is stored, and follows its program's starts again. */
int bucket_leave_release(struct cell_call *call, const struct rows *rows, const char *name);

/* CELL_NOT_FOUND. */
int bucket_read(struct cell_call *call, const struct rows *rows, const char *name,
		struct blob_bucket *ret_bucket);

int bucket_declare(struct blob *blob, struct cell_call *call,
		   const struct blob_bucket *bucket);

/* CELL_FAILED_PRECONDITION if one of PEERS has a bucket of this node in another table. */
struct peers;
int buckets_compare(struct blob *blob, struct cell_call *call, struct peers *peers);

/* With their numbers of objects, and without their secrets. */
int buckets_list(struct blob *blob, struct cell_call *call, struct blob_bucket_list *list);
