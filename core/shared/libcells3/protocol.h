/* The texts of S3: keys, signatures and replies. Pure. Results live in the arena. */
#pragma once

#include "egress.cell.h"

#include <cell/internal/s3.h>

#define S3_QUERY_MAX 3
#define S3_HASH_SIZE (2 * crypto_hash_sha256_BYTES + 1)
#define S3_MD5_SIZE  sodium_base64_ENCODED_LEN(MD5_DIGEST_SIZE, sodium_base64_VARIANT_ORIGINAL)
/* Of regions and error codes. */
#define S3_WORD_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

/* ---- location.c ---- */

/* Read "ID:SECRET" or "ID:SECRET:TOKEN". White space may stand for a colon. */
bool s3_key_parse(struct s3_key *ret, struct cell_bytes text, struct cell_arena *arena);

/* NAME as the bucket knows it. NULL without memory. */
const char *s3_full_name(const struct s3_location *location, const char *name,
			 struct cell_arena *arena);

/* ---- sign.c ---- */

struct s3_parameter {
	const char *name, *value; /* it is left out without a value */
};

struct s3_request {
	const char *method;
	const char *name; /* NULL: the bucket itself */
	struct s3_parameter query[S3_QUERY_MAX];
	const char *range; /* "bytes=0-9", or NULL */
	const char *text;  /* the body, or NULL */

	/* Or the body is the start of a file. */
	uint64_t file_bytes;
	int file;
	char file_hash[S3_HASH_SIZE];
	const char *file_md5; /* or NULL */
};

/* Write the value of the header Content-MD5, and reset STATE. */
void s3_md5_finish(struct md5_ctx *state, char out[S3_MD5_SIZE]);

/* Sign REQUEST with Signature Version 4. NOW_S counts from 1970. False without memory. */
bool s3_sign(struct egress_request *ret, const struct s3 *s3,
	     const struct s3_request *request, int64_t now_s, struct cell_arena *arena);

/* ---- xml.c ---- */

struct xml_element {
	const char *name;
	struct strbuf text;
	struct xml_element *parent, *first, *last, *next;
};

/* The root, or NULL if BYTES are not XML. */
const struct xml_element *xml_parse(struct cell_bytes bytes, struct cell_arena *arena);

/* The text of the first child NAME, or "". ELEMENT may be NULL. */
const char *xml_text(const struct xml_element *element, const char *name);

void xml_escape(struct strbuf *out, const char *text);

/* ---- reply.c ---- */

/* The value of the header NAME, or "". */
const char *s3_header(const struct egress_reply *reply, const char *name);

/* Fail with the error that a reply means. XML is its body, or NULL. */
int s3_reply_fail(const struct s3 *s3, const struct egress_reply *reply,
		  const struct xml_element *xml, struct cell_error *err);

/* Where the body of a reply to GET begins in its object, and the size of that. */
bool s3_reply_range(const struct egress_reply *reply, uint64_t *ret_offset,
		    uint64_t *ret_size);

/* ---- parts ---- */

#define S3_PARTS_MAX 10000

/* The size of the part with this INDEX. Late ones grow, so that 5 TiB fit. */
static inline uint64_t s3_part_bytes(unsigned index)
{
	const unsigned doublings = index < 5000 ? 0 : (index - 4500) / 500;

	return (uint64_t)8 << 20 << (doublings < 9 ? doublings : 9);
}
