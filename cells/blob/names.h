/* The cell's use of the programs' tables. These wait; results live in the call. */
#pragma once

#include "program.h"

/* KEY's bucket, and the rows of its objects. CELL_NOT_FOUND unless this node has its table.
 */
int bucket_locate(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		  struct rows *ret_rows, struct blob_bucket *ret_bucket);

/* It leaves the error of CALL as it is. */
bool table_is_missing(struct cell_call *call, const struct rows *rows);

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

/* ---- rotate.c ---- */

/* Give each bucket a new secret, which ends its signed addresses. */
int buckets_rotate(struct blob *blob, struct cell_call *call);

/* ---- bucket.c ---- */

#define BUCKET_SECRET_BYTES 32

int bucket_decode(struct cell_arena *arena, const struct blob_row *row,
		  struct blob_bucket *ret_bucket, struct cell_error *err);

/* The name that people know, of a BUCKET from a row. */
static inline const char *bucket_declared_name(const struct blob_bucket *bucket)
{
	return *bucket->declared_name ? bucket->declared_name : bucket->name;
}

/* ROWS, for the real names of BUCKET's objects. */
struct rows bucket_rows(struct rows rows, const struct blob_bucket *bucket);

/* The name of the object ROW for the owner: the real one, unless its key is out of reach. */
const char *row_object_name(struct cell_call *call, const struct blob_row *row);

/* Whether NAME is its stored name, or an alias. */
bool bucket_has_name(const struct blob_bucket *bucket, const char *name);

/* For a message: the declared name of the bucket of the object ROW, or else its stored one.
 */
const char *row_bucket_name(struct cell_call *call, const struct rows *rows,
			    const struct blob_row *row);

/* CELL_NOT_FOUND if the table is missing. */
int bucket_has_objects(struct cell_call *call, const struct rows *rows,
		       const char *stored_name, bool *ret_has);

/* Write or delete the row of BUCKET, whose `name` is the stored one. */
int bucket_put(struct cell_call *call, const struct rows *rows,
	       const struct blob_bucket *bucket);
int bucket_drop(struct cell_call *call, const struct rows *rows,
		const struct blob_bucket *bucket);

/*
 * Make the row match BUCKET, whose `name` is the declared one. While a release has set that
 * row, only a release changes it.
 */
int bucket_store(struct blob *blob, struct cell_call *call, const struct blob_bucket *bucket,
		 bool is_of_release);

/* The bucket stays as it is stored, and follows its program's starts again. */
int bucket_leave_release(struct cell_call *call, const struct rows *rows, const char *name);

/* NAME may be an alias. CELL_NOT_FOUND. */
int bucket_read(struct cell_call *call, const struct rows *rows, const char *name,
		struct blob_bucket *ret_bucket);

/* RET_ATTACHED is NULL if the program cannot learn the stored name. */
int bucket_declare(struct blob *blob, struct cell_call *call,
		   const struct blob_bucket *bucket, struct blob_attached *ret_attached);

/* CELL_FAILED_PRECONDITION if one of PEERS has a bucket of this node in another table, or
 * cannot seal its names. */
struct peers;
int buckets_compare(struct blob *blob, struct cell_call *call, struct peers *peers);

/* With their numbers of objects, and without their secrets. */
int buckets_list(struct blob *blob, struct cell_call *call, struct blob_bucket_list *list);
