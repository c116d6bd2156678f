/*
 * The table cell_blobs, which programs and the cell both use.
 *
 * Each content has exactly one row: first PENDING, then OBJECT, then DELETED. Each step is a
 * transaction, and the collector removes only contents that are DELETED. So a missing row or
 * table deletes nothing, and no commit can name a content that was collected.
 */
#pragma once

#include "blob.cell.h"
#include "blob.h"

/* With a program's name, these fit celldb's longest key. */
#define BUCKET_NAME_MAX 40
#define OBJECT_NAME_MAX 384

#define OBJECT_TYPE_MAX 255
#define PAGE_OBJECTS    1000

#define TOO_LARGE_TEXT "an object of %s may have at most %" PRIu64 " bytes"

/* The numbers are stored. */
enum row_kind {
	ROW_BUCKET = 1, /* `details` is a message Bucket */
	ROW_OBJECT = 2,
	ROW_PENDING = 3, /* no bucket; its name is its content's id */
	ROW_DELETED = 4, /* the same */
	ROW_SALT = 5,    /* of sealed.c; its name is a subject */
};

struct blob_row {
	const char *owner;
	uint32_t kind;
	const char *bucket, *name;
	const char *id, *store, *sha256, *type;
	uint64_t size;
	cell_time at;
	size_t n_details;
	const uint8_t *details;
};

/* The rows of one program. */
struct rows {
	const struct cell_table *table;
	const char *owner; /* "" in the program's own table */
	/* The stored name of the keys' bucket, which may be renamed. NULL = as in each key.
	 */
	const char *bucket;
	/* For the real names of a bucket that seals them; it needs `bucket`. Or NULL. */
	const struct cell_blob_sealing *sealing;
	const char *sealed_kind; /* "STORE/KIND" of its subjects */
};

/* A row with this key, and nothing else. */
static inline struct blob_row row_at(const struct rows *rows, enum row_kind kind,
				     const char *bucket, const char *name)
{
	return (struct blob_row){ .owner = rows->owner,
				  .kind = kind,
				  .bucket = bucket,
				  .name = name,
				  .id = "",
				  .store = "",
				  .sha256 = "",
				  .type = "" };
}

static inline struct blob_content row_content(const struct blob_row *row)
{
	return (struct blob_content){ .id = row->id,
				      .size_bytes = row->size,
				      .sha256 = row->sha256,
				      .store = row->store };
}

/* It has no content. */
static inline struct blob_object row_object(const struct blob_row *row)
{
	return (struct blob_object){ .name = row->name,
				     .size_bytes = row->size,
				     .sha256 = row->sha256,
				     .type = row->type,
				     .stored_us = row->at };
}

static inline size_t query_limit(const struct blob_query *query)
{
	return query->limit && query->limit < PAGE_OBJECTS ? query->limit : PAGE_OBJECTS;
}

/* Of a bucket's readers or writers. */
static inline size_t names_count(const char *const *names)
{
	size_t n = 0;

	while (names && names[n])
		n++;
	return n;
}

/* Cut *LENGTH, where 0 means all, to the bytes behind OFFSET. Or CELL_OUT_OF_RANGE. */
static inline int range_fit(struct cell_call *call, uint64_t size, uint64_t offset,
			    uint64_t *length)
{
	if (offset > size)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "the offset %" PRIu64 " is behind the object's %" PRIu64
				   " bytes",
				   offset, size);
	if (!*length || *length > size - offset)
		*length = size - offset;
	return 0;
}

/* ---- key.c. Pure. Each returns 0 or CELL_INVALID_ARGUMENT. ---- */

int cell_blob_bucket_check(const char *bucket, struct cell_error *err);
int cell_blob_key_check(const struct blob_key *key, struct cell_error *err);
/* For a new object in a bucket with SUBJECT, which may be NULL or empty. */
int cell_blob_owner_check(const char *subject, const char *name, struct cell_error *err);
int cell_blob_save_as_check(const char *save_as, struct cell_error *err);
int cell_blob_type_check(const char *type, struct cell_error *err);

/* ---- rows.c. These wait, and join the call's transaction. Results live in the call. ---- */

/* CELL_NOT_FOUND. */
int cell_blob_rows_find(struct cell_call *call, const struct rows *rows,
			const struct blob_key *key, struct blob_object *ret_object);

/* The objects have no content. */
int cell_blob_rows_list(struct cell_call *call, const struct rows *rows,
			const struct blob_query *query, struct blob_object_list *ret_list);

/* Add a PENDING or DELETED row for CONTENT. */
int cell_blob_rows_mark(struct cell_call *call, const struct rows *rows, enum row_kind kind,
			const struct blob_content *content);

/* Make KEY the name of OBJECT, whose content is PENDING; with NULL, of nothing. */
int cell_blob_rows_bind(struct cell_call *call, const struct rows *rows,
			const struct blob_key *key, const struct blob_object *object);

/* Copy the texts and details of ROW, which a cursor has given, into the call. */
int cell_blob_row_keep(struct cell_call *call, struct blob_row *row);

/* ---- sealed.c. These wait. ---- */

/* With `sealing`, these do the work of the functions of rows.c. */
struct cell_blob_sealing {
	typeof(cell_blob_rows_find) *find;
	typeof(cell_blob_rows_list) *list;
	typeof(cell_blob_rows_bind) *bind;
};

/* The real name of any object's ROW. It is NULL if its subject is forgotten. */
int cell_blob_sealed_name(struct cell_call *call, const struct blob_row *row,
			  const char **ret_name);
