#include "policy.h"

#include "mesh.cell.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

static bool keys_are_equal(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, IDENTITY_KEY_SIZE) == 0;
}

void policy_wipe(struct policy *policy)
{
	sodium_memzero(policy, sizeof *policy);
}

int policy_hold(struct policy *policy, const uint8_t seed[IDENTITY_KEY_SIZE],
		uint64_t valid_ms, struct cell_error *err)
{
	if (valid_ms < CERTIFICATE_VALID_MIN_MS || valid_ms > CERTIFICATE_VALID_MAX_MS)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a certificate is valid for 2 s to 24 h, not for %" PRIu64
				 " ms",
				 valid_ms);
	policy->role = POLICY_HOLDER;
	policy->valid_ms = valid_ms;
	identity_from_seed(&policy->secret, seed);
	memcpy(policy->certificate.mesh, policy->secret.key, IDENTITY_KEY_SIZE);
	return 0;
}

void policy_renew(struct policy *policy, const uint8_t node[IDENTITY_KEY_SIZE],
		  uint64_t now_ms)
{
	certificate_issue(&policy->certificate, &policy->secret, node,
			  now_ms + policy->valid_ms);
}

bool policy_follow(struct policy *policy, const uint8_t former[IDENTITY_KEY_SIZE],
		   const uint8_t key[IDENTITY_KEY_SIZE])
{
	if (policy->role == POLICY_MEMBER && keys_are_equal(policy->holder, former)) {
		memcpy(policy->holder, key, IDENTITY_KEY_SIZE);
		return true;
	}
	for (size_t i = 0; i < policy->n_published; i++) {
		if (!keys_are_equal(policy->published[i], former))
			continue;
		memcpy(policy->published[i], key, IDENTITY_KEY_SIZE);
		return true;
	}
	return false;
}

bool policy_publishes(const struct policy *policy, const uint8_t node[IDENTITY_KEY_SIZE])
{
	for (size_t i = 0; i < policy->n_published; i++)
		if (keys_are_equal(policy->published[i], node))
			return true;
	return !policy->n_published;
}

int policy_publish(struct policy *policy, const uint8_t node[IDENTITY_KEY_SIZE],
		   struct cell_error *err)
{
	if (policy->n_published && policy_publishes(policy, node))
		return 0;
	if (policy->n_published == LISTING_NODES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a listing has at most %d nodes",
				 LISTING_NODES_MAX);
	memcpy(policy->published[policy->n_published++], node, IDENTITY_KEY_SIZE);
	return 0;
}

/* ---- accepted meshes ------------------------------------------------------- */

const struct policy_mesh *policy_find_name(const struct policy *policy, const char *name)
{
	for (size_t i = 0; i < policy->n_accepted; i++)
		if (strcmp(policy->accepted[i].name, name) == 0)
			return &policy->accepted[i];
	return NULL;
}

const struct policy_mesh *policy_find_key(const struct policy *policy,
					  const uint8_t key[IDENTITY_KEY_SIZE])
{
	for (size_t i = 0; i < policy->n_accepted; i++)
		if (keys_are_equal(policy->accepted[i].key, key))
			return &policy->accepted[i];
	return NULL;
}

static int check_new_name(const struct policy *policy, const char *name,
			  struct cell_error *err)
{
	if (!foreign_name_is_valid(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.40s' is not a valid mesh name: " FOREIGN_NAME_RULE,
				 name);
	if (policy_find_name(policy, name))
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"another key is accepted as %s; `cell mesh revoke %s` frees the name",
			name, name);
	return 0;
}

static void insert(struct policy *policy, const char *name,
		   const uint8_t key[IDENTITY_KEY_SIZE])
{
	struct policy_mesh *at = &policy->accepted[policy->n_accepted++];

	for (; at > policy->accepted && strcmp(at[-1].name, name) > 0; at--)
		at[0] = at[-1];
	*at = (struct policy_mesh){ 0 };
	(void)snprintf(at->name, sizeof at->name, "%s", name);
	memcpy(at->key, key, IDENTITY_KEY_SIZE);
}

int policy_accept(struct policy *policy, const char *name, const char *key_text,
		  struct cell_error *err)
{
	const struct policy_mesh *known;
	uint8_t key[IDENTITY_KEY_SIZE];
	int r = identity_parse(key, key_text, err);

	if (r < 0)
		return r;
	if (keys_are_equal(key, policy->certificate.mesh))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"that is this mesh's own key; run `cell mesh key` in the other mesh");
	known = policy_find_key(policy, key);
	if (known && strcmp(known->name, name) == 0)
		return 0;
	r = check_new_name(policy, name, err);
	if (r < 0)
		return r;
	if (known)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"that key is accepted as %s; `cell mesh rename %s %s` renames it",
			known->name, known->name, name);
	if (policy->n_accepted == POLICY_ACCEPTED_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a mesh accepts at most %d others", POLICY_ACCEPTED_MAX);
	insert(policy, name, key);
	return 0;
}

static int not_accepted(const char *name, struct cell_error *err)
{
	return cell_fail(err, CELL_NOT_FOUND,
			 "no mesh is accepted as '%.40s'; `cell mesh list` shows the names",
			 name);
}

static void take_out(struct policy *policy, const struct policy_mesh *mesh)
{
	size_t i = (size_t)(mesh - policy->accepted);

	policy->n_accepted--;
	memmove(&policy->accepted[i], &policy->accepted[i + 1],
		(policy->n_accepted - i) * sizeof *mesh);
}

int policy_revoke(struct policy *policy, const char *name, struct cell_error *err)
{
	const struct policy_mesh *mesh = policy_find_name(policy, name);

	if (!mesh)
		return not_accepted(name, err);
	take_out(policy, mesh);
	return 0;
}

int policy_rename(struct policy *policy, const char *name, const char *new_name,
		  struct cell_error *err)
{
	const struct policy_mesh *mesh = policy_find_name(policy, name);
	struct policy_mesh before;
	int r;

	if (!mesh)
		return not_accepted(name, err);
	if (strcmp(name, new_name) == 0)
		return 0;
	r = check_new_name(policy, new_name, err);
	if (r < 0)
		return r;
	before = *mesh;
	take_out(policy, mesh);
	insert(policy, new_name, before.key);
	return 0;
}

/* ---- grants ---------------------------------------------------------------- */

static bool is_same_grant(const struct policy *a, const struct policy *b)
{
	return a->role == b->role && a->n_accepted == b->n_accepted &&
	       memcmp(a->certificate.signature, b->certificate.signature,
		      sizeof a->certificate.signature) == 0 &&
	       memcmp(a->accepted, b->accepted, a->n_accepted * sizeof a->accepted[0]) == 0;
}

/* The owner has moved the private key to another node. */
static bool takes_over(const struct policy *policy, const struct certificate *certificate)
{
	return policy->role == POLICY_MEMBER &&
	       keys_are_equal(certificate->mesh, policy->certificate.mesh) &&
	       certificate->expires_ms > policy->certificate.expires_ms;
}

int policy_take_grant(struct policy *policy, const struct mesh_grant *grant,
		      const uint8_t from[IDENTITY_KEY_SIZE],
		      const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	bool is_holder =
		policy->role == POLICY_MEMBER && keys_are_equal(policy->holder, from);
	struct policy next = { .role = POLICY_MEMBER };
	int r;

	if (!grant->n_certificate) {
		if (is_holder)
			policy_wipe(policy);
		return is_holder ? 0 : POLICY_UNCHANGED;
	}
	r = certificate_decode(&next.certificate, grant->certificate, grant->n_certificate,
			       node, err);
	for (size_t i = 0; r == 0 && i < grant->n_accepted; i++)
		r = policy_accept(&next, grant->accepted[i].name, grant->accepted[i].key,
				  err);
	if (r < 0)
		return r;
	if (policy->role != POLICY_NO_KEY && !is_holder &&
	    !takes_over(policy, &next.certificate))
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the mesh has two keys; run `cell mesh delete` on one holder");
	if (is_same_grant(policy, &next))
		return POLICY_UNCHANGED;
	memcpy(next.holder, from, IDENTITY_KEY_SIZE);
	*policy = next;
	return 0;
}
