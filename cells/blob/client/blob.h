/*
 * Objects in buckets: see blob-macros(7). [[blob::bucket("photos")]] gives photos_put() for
 * cell_blob_put(), and so on. Each function waits, and returns 0 or an error with its text in
 * the call. Results live in the call.
 */
#pragma once

#include <cell/cell.h>
#include <cell/own.h>
#include <cell/time.h>

#ifdef __cplusplus
extern "C" {
#endif

struct cell_blob {
	const char *name;
	const char *type;   /* "image/png" */
	const char *sha256; /* 64 hexadecimal digits */
	uint64_t size;      /* in bytes */
	cell_time stored;
	const uint8_t *data; /* only from NAME_get(); a NUL follows it */
	const void *reserved[2];
};

struct cell_blob_page {
	size_t n_objects;
	const struct cell_blob *objects;
	const char *next; /* `after` for the next page; "" = this is the last one */
};

/* For NAME_url() and NAME_upload_url(): see blob-addresses(7). Each member may be 0. */
struct cell_blob_url_options {
	uint32_t expires_s;  /* default: an hour */
	const char *save_as; /* browsers save the download under this name */
	/* Limits of an upload. */
	const char *type;
	uint64_t max_bytes;
	const char *sha256;
	bool only_new;
	const void *reserved[4];
};

/* Both end with their call. An object that was not finished is not stored. */
struct cell_blob_writer;
struct cell_blob_reader;

/* Add LEN bytes. After an error, each use of WRITER returns that error. */
int cell_blob_write(struct cell_blob_writer *writer, const void *bytes, size_t len);

/*
 * Store the object, as part of the call's transaction. With SHA256, other bytes are
 * CELL_INVALID_ARGUMENT. SHA256 and RET_OBJECT may be NULL. A transaction that runs again may
 * finish the same writer again.
 */
int cell_blob_finish(struct cell_blob_writer *writer, const char *sha256,
		     struct cell_blob *ret_object);

/* Give up an object that is not finished, before the call ends. */
void cell_blob_cancel(struct cell_blob_writer *writer);

/* The object that READER reads. Never waits. */
const struct cell_blob *cell_blob_of(const struct cell_blob_reader *reader);

/* The next bytes, which are good until the next read. At the end, their `len` is 0. */
int cell_blob_read(struct cell_blob_reader *reader, struct cell_bytes *ret_bytes);

/* Stop reading before the end, and before the call ends. */
void cell_blob_close(struct cell_blob_reader *reader);

/* --- what generated code calls --- */

/* Static. */
struct cell_blob_bucket {
	const char *name;
	const char *of; /* the program that shares it; NULL = this one */
	uint64_t max_bytes;
	const char *const *readers, *const *writers; /* ended by NULL; or NULL */
	const char *subject;                         /* a kind; or NULL */
	const struct cell_blob_sealing *sealing;     /* &cell_blob_sealing; or NULL */
	const void *reserved[2];
};

extern const struct cell_blob_sealing cell_blob_sealing;
extern const struct cell_own_table cell_blob_table;

/* Declare BUCKET, once. *RET_PROGRAM is the program that owns it; RET_PROGRAM may be NULL. */
int cell_blob_attach(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char **ret_program);

int cell_blob_put(struct cell_call *call, const struct cell_blob_bucket *bucket,
		  const char *name, const void *bytes, size_t len, const char *type);
int cell_blob_get(struct cell_call *call, const struct cell_blob_bucket *bucket,
		  const char *name, struct cell_blob *ret_object);
int cell_blob_stat(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const char *name, struct cell_blob *ret_object);
int cell_blob_list(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const char *prefix, const char *after, struct cell_blob_page *ret_page);
int cell_blob_delete(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char *name);
int cell_blob_create(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char *name, const char *type,
		     struct cell_blob_writer **ret_writer);
int cell_blob_open(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const char *name, uint64_t offset, uint64_t length,
		   struct cell_blob_reader **ret_reader);
int cell_blob_url(struct cell_call *call, const struct cell_blob_bucket *bucket,
		  const char *name, const struct cell_blob_url_options *options,
		  const char **ret_url);
int cell_blob_upload_url(struct cell_call *call, const struct cell_blob_bucket *bucket,
			 const char *name, const struct cell_blob_url_options *options,
			 const char **ret_url);

/* Of image::variant. Static. */
struct cell_blob_variant {
	const struct cell_blob_bucket *bucket;
	const char *name, *recipe;
};

int cell_blob_variant_url(struct cell_call *call, const struct cell_blob_variant *variant,
			  const char *name, const struct cell_blob_url_options *options,
			  const char **ret_url);
int cell_blob_variant_get(struct cell_call *call, const struct cell_blob_variant *variant,
			  const char *name, struct cell_blob *ret_object);

#ifdef __cplusplus
}
#endif
