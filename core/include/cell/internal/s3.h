/*
 * A client of S3, for the cell blob and for backups. Its requests go through the cell egress.
 *
 * Functions with a call wait, and repeat a request that may succeed later. They return 0, or:
 *
 *	CELL_NOT_FOUND            there is no such object
 *	CELL_FAILED_PRECONDITION  the key, bucket, region or clock is wrong
 *	CELL_UNAVAILABLE          the server does not answer, or fails
 *
 * A NAME is below the path of the location.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <nettle/md5.h>
#include <sodium.h>

struct s3_location {
	const char *server; /* "https://HOST[:PORT]" */
	const char *bucket; /* "" if the host names it */
	const char *path;   /* in the bucket, with no slash at either end; may be "" */
	const char *region;
};

struct s3_key {
	const char *id, *secret;
	const char *token;  /* of a temporary key, or NULL */
	const char *origin; /* in advice, it follows the word "correct" */
};

struct s3 {
	struct s3_location location;
	struct s3_key key;
};

/* Read a URL of cell-s3(7). *RET lives in ARENA. Pure. 0 or CELL_INVALID_ARGUMENT. */
int s3_location_parse(struct s3_location *ret, const char *url, struct cell_arena *arena,
		      struct cell_error *err);

/* Get the key from the secret NAME. *RET lives in CALL. */
int s3_key_fetch(struct cell_call *call, const char *name, struct s3_key *ret);

/* Write, read and delete a small object, to see that the server allows that. */
int s3_check(struct cell_call *call, const struct s3 *s3);

int s3_size(struct cell_call *call, const struct s3 *s3, const char *name,
	    uint64_t *ret_bytes);

/* Takes the next bytes. It may wait. Its error ends the read, and is the result. */
typedef int s3_take_fn(void *userdata, struct cell_bytes bytes);

/* A broken download goes on where it was. CELL_DATA_LOSS: the object is too short. */
int s3_read(struct cell_call *call, const struct s3 *s3, const char *name, uint64_t offset,
	    uint64_t length, s3_take_fn *take, void *userdata);

/* The object need not exist. */
int s3_remove(struct cell_call *call, const struct s3 *s3, const char *name);

/* Whether the bucket may have older versions of its objects. */
int s3_has_versions(struct cell_call *call, const struct s3 *s3, bool *ret_has);

/* The names that begin with PREFIX, sorted. They live in CALL. */
int s3_list(struct cell_call *call, const struct s3 *s3, const char *prefix,
	    const char ***ret_names, size_t *ret_n);

/* ---- writing: an object of any size, which shows only when it is whole ---- */

struct s3_writer {
	const struct s3 *s3;
	const char *name;
	int spool;
	struct cell_arena arena;
	const char *upload_id; /* while a multipart upload is open */
	struct strbuf parts;   /* its list, in XML */
	unsigned n_parts;
	uint64_t size_bytes, spooled_bytes;
	crypto_hash_sha256_state spooled_hash;
	struct md5_ctx spooled_md5;
};

/* Each part waits in the file SPOOL. The arguments must outlive the writer. */
void s3_writer_open(struct s3_writer *writer, const struct s3 *s3, const char *name,
		    int spool);
int s3_writer_add(struct s3_writer *writer, struct cell_call *call, struct cell_bytes bytes);
int s3_writer_finish(struct s3_writer *writer, struct cell_call *call);
/* Abort an unfinished upload. CALL may be cancelled, and keeps its error. False: parts stay.
 */
bool s3_writer_close(struct s3_writer *writer, struct cell_call *call);

/* An upload of this age has lost its writer. */
#define S3_ABANDONED_S (7 * 24 * 3600)

/* Abort up to 1,000 uploads whose names begin with PREFIX, and that are AGE_S old or more. */
int s3_uploads_abort(struct cell_call *call, const struct s3 *s3, const char *prefix,
		     int64_t age_s);
