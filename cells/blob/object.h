/*
 * Objects by their keys, on whichever server their names are. All texts of a key must be set.
 * Only access_check() looks at the caller. The functions wait, and return 0 or an error with
 * its text in the call. Results live in the call.
 */
#pragma once

#include "content.h"

enum access { ACCESS_READ, ACCESS_WRITE, ACCESS_OWN };

/* Whether the caller may use KEY's bucket so. *ret_key is KEY with its program filled in. */
int access_check(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		 enum access access, struct blob_key *ret_key);

int bucket_find(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		struct blob_bucket *ret_bucket);

/* The result has its content, for content_read(). */
int object_find(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		struct blob_object *ret_object);

/* An object on its way in. */
struct upload;

/* REQUEST is copied. Its key has the program. Close *ret_upload before CALL ends. */
int upload_open(struct blob *blob, struct cell_call *call, const struct blob_upload *request,
		struct upload **ret_upload);
int upload_write(struct upload *upload, struct cell_bytes bytes);
/* SHA256 is the checksum that it must have, or "". */
int upload_finish(struct upload *upload, const char *sha256, struct blob_object *ret_object);
/* For cell_cleanup(). *UPLOAD may be NULL. */
void upload_close(struct upload **upload);
