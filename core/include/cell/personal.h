/*
 * Personal data: values that are sealed under the key of their subject. See cell_personal(3).
 *
 * A subject is "STORE/KIND:ID", such as "shop/customer:7". The cell `security` has the keys,
 * and the program caches them. A function that takes a call may wait for that cell. With the
 * key in the cache, it makes no system call.
 *
 * Results live in the call, and a NUL follows them. CELL_UNAVAILABLE: the keys are out of
 * reach.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CELL_PERSONAL_SUBJECT_MAX 180 /* bytes, without the NUL */
#define CELL_PERSONAL_HASH_BYTES  16
/* Prepare at most so many keys before you use them. More may push each other out. */
#define CELL_PERSONAL_BATCH_MAX 4096

enum cell_personal_flag {
	CELL_PERSONAL_AUDITED = 1 << 0, /* the envelope asks its readers to log each read */
	/* The id names a new person. If it was forgotten, it gets a new key. */
	CELL_PERSONAL_NEW = 1 << 1
};

/*
 * Seal TEXT, which may be any bytes. The result is an envelope: UTF-8 without a NUL.
 * CELL_FAILED_PRECONDITION always means that SUBJECT is forgotten.
 * CELL_INVALID_ARGUMENT: SUBJECT is malformed.
 */
int cell_personal_seal(struct cell_call *call, const char *subject, unsigned flags,
		       struct cell_bytes text, struct cell_bytes *ret_sealed);

/*
 * Open an envelope. If its subject is forgotten, this returns 0 and `ret_text->at` is NULL.
 * CELL_DATA_LOSS: it is no envelope, it was changed, or the mesh does not have its key.
 */
int cell_personal_open(struct cell_call *call, struct cell_bytes sealed,
		       struct cell_bytes *ret_text);

/* The part of an envelope that needs no key. Only cell_personal_open() verifies it. */
struct cell_personal_label {
	char subject[CELL_PERSONAL_SUBJECT_MAX + 1];
	bool is_audited;
};

/* False if SEALED does not have the form of an envelope. */
bool cell_personal_peek(struct cell_bytes sealed, struct cell_personal_label *ret_label);

/* Whether SUBJECT has the right form and length. Its id is UTF-8 without control characters.
 */
bool cell_personal_is_subject(const char *subject);

/* A hash of DOMAIN and TEXT under the hash key of STORE. All nodes get the same. */
int cell_personal_hash(struct cell_call *call, const char *store, const char *domain,
		       struct cell_bytes text, uint8_t ret_hash[CELL_PERSONAL_HASH_BYTES]);

/*
 * Bring the keys for N later seals or opens into the cache, with few calls and syncs. These
 * skip an item that is malformed, forgotten or unknown: its own seal or open reports that.
 */
int cell_personal_prepare_seal(struct cell_call *call, const char *const *subjects, size_t n,
			       unsigned flags);
int cell_personal_prepare_open(struct cell_call *call, const struct cell_bytes *sealed,
			       size_t n);

#ifdef __cplusplus
}
#endif
