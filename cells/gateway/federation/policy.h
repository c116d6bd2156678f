/*
 * A node's part in federation: the mesh's key, this node's certificate, and the accepted
 * meshes. One node holds the private key and decides. The other members follow its grants.
 * Pure.
 */
#pragma once

#include "certificate.h"
#include "listing.h"

#include <cell/internal/foreign.h>

/* Each may keep 16 links from this node, and 64 to it. */
#define POLICY_ACCEPTED_MAX 64
/* Bytes of the file, with room for comments. */
#define POLICY_TEXT_MAX (32 * 1024)

struct mesh_grant;

enum policy_role { POLICY_NO_KEY, POLICY_HOLDER, POLICY_MEMBER };

struct policy_mesh {
	char name[FOREIGN_NAME_MAX + 1];
	uint8_t key[IDENTITY_KEY_SIZE];
};

/* All zeros: the mesh has no key. */
struct policy {
	enum policy_role role;
	struct certificate certificate;    /* this node's; it names the mesh's key */
	struct identity secret;            /* a holder's */
	uint64_t valid_ms;                 /* a holder's: of what it signs */
	uint8_t holder[IDENTITY_KEY_SIZE]; /* a member's: the node whose grants count */
	size_t n_published; /* a holder's: the nodes for the listing; 0 = as many as fit */
	uint8_t published[LISTING_NODES_MAX][IDENTITY_KEY_SIZE];
	size_t n_accepted;
	struct policy_mesh accepted[POLICY_ACCEPTED_MAX]; /* ordered by name */
};

/* Back to no key. */
void policy_wipe(struct policy *policy);

/*
 * Hold the key that SEED makes. policy_renew() must follow. 0, or CELL_INVALID_ARGUMENT for
 * VALID_MS.
 */
int policy_hold(struct policy *policy, const uint8_t seed[IDENTITY_KEY_SIZE],
		uint64_t valid_ms, struct cell_error *err);
/* A holder signs a new certificate for its own NODE. */
void policy_renew(struct policy *policy, const uint8_t node[IDENTITY_KEY_SIZE],
		  uint64_t now_ms);

/* One more NODE for the listing. 0, or CELL_INVALID_ARGUMENT: too many. */
int policy_publish(struct policy *policy, const uint8_t node[IDENTITY_KEY_SIZE],
		   struct cell_error *err);
/* Name a node by KEY in place of FORMER. Returns whether anything has changed. */
bool policy_follow(struct policy *policy, const uint8_t former[IDENTITY_KEY_SIZE],
		   const uint8_t key[IDENTITY_KEY_SIZE]);
/* Whether the listing may have NODE. */
bool policy_publishes(const struct policy *policy, const uint8_t node[IDENTITY_KEY_SIZE]);

/* NULL: not accepted. */
const struct policy_mesh *policy_find_name(const struct policy *policy, const char *name);
const struct policy_mesh *policy_find_key(const struct policy *policy,
					  const uint8_t key[IDENTITY_KEY_SIZE]);

/* Errors as in proto/mesh.proto. After an error nothing has changed. KEY is text. */
int policy_accept(struct policy *policy, const char *name, const char *key,
		  struct cell_error *err);
int policy_revoke(struct policy *policy, const char *name, struct cell_error *err);
int policy_rename(struct policy *policy, const char *name, const char *new_name,
		  struct cell_error *err);

/*
 * The member FROM has sent GRANT to this NODE. The first holder that a node hears of stays
 * its holder. Another node takes over only with a newer certificate of the same key.
 *
 * Returns 0, POLICY_UNCHANGED, CELL_ALREADY_EXISTS if FROM is not the holder, or why the
 * grant is invalid.
 */
#define POLICY_UNCHANGED 1
int policy_take_grant(struct policy *policy, const struct mesh_grant *grant,
		      const uint8_t from[IDENTITY_KEY_SIZE],
		      const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err);

/* ---- as text: policy_text.c ------------------------------------------------ */

/* Returns the length. The text of a holder has the private key: wipe it. */
size_t policy_print(const struct policy *policy, char out[POLICY_TEXT_MAX]);

/*
 * Read the file of this NODE. For a holder, policy_renew() must follow. 0, or CELL_DATA_LOSS
 * with a text that begins with the line: "3: …".
 */
int policy_parse(struct policy *ret_policy, const char *text,
		 const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err);
