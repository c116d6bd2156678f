/*
 * A release: a signed tag, and the tree that it names. cell-index(5) has the format.
 *
 * Keys are spelled "ed25519:HEX" and hashes "sha256:HEX". Results live until the command
 * ends.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct release_need {
	const char *name;
	const char *version; /* the minimum */
	const char *index;   /* NULL: not named */
};

/* What an index says about a release. A lock keeps the first six members. */
struct release {
	const char *name;
	const char *version;
	const char *address; /* of the package's repository */
	const char *signer;
	const char *tree_hash;
	const char *tag_hash; /* of the whole tag object */

	struct release_need *needs;
	size_t n_needs;
	int64_t entered_at_s;        /* when it entered the index, since 1970 */
	int64_t signer_expires_at_s; /* 0: never */
	bool is_yanked;
	const char *yank_reason; /* "" if there is none */
};

/* Whether its key had expired when it entered the index. */
static inline bool release_is_revoked(const struct release *release)
{
	return release->signer_expires_at_s &&
	       release->entered_at_s >= release->signer_expires_at_s;
}

/* Whether a new resolution may choose it. */
static inline bool release_is_offered(const struct release *release)
{
	return !release->is_yanked && !release_is_revoked(release);
}

/* A tag whose signature is good. */
struct tag {
	const char *text;   /* the whole object, for release_verify() */
	const char *commit; /* git's id */
	const char *inner_name;
	const char *package;
	const char *version;
	const char *tree_hash;
	const char *build_record; /* lines that end in '\n'; "" if there is none */
	const char *signer;
};

/*
 * Check that the tag object TEXT is RELEASE: signature, signer, expiry, inner name, package,
 * version and both hashes. The caller decides whether the user trusts the signer. Pure.
 *
 * Returns 0, CELL_UNAUTHENTICATED for a missing or bad signature, or CELL_PERMISSION_DENIED.
 */
int release_verify(const struct release *release, const char *text, struct tag *ret_tag,
		   struct cell_error *err);

/*
 * Fetch RELEASE, verify its tag and its tree, and write the tree into FOLDER, which is
 * missing or empty. After a failure the caller removes FOLDER. Blocks.
 *
 * Returns as release_verify(), or CELL_NOT_FOUND if the tag is gone, CELL_UNAVAILABLE if the
 * repository does not answer, or -errno.
 */
int release_fetch(const struct release *release, const char *folder, struct tag *ret_tag,
		  struct cell_error *err);

/*
 * The tree hash of FOLDER. Blocks.
 * Returns 0, CELL_PERMISSION_DENIED if no release may have such a tree, or -errno.
 */
int release_hash_folder(const char *folder, const char **ret_hash, struct cell_error *err);
