#include "peers.h"

#include "program.h"

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/extend.h>
#include <stdlib.h>
#include <xxhash.h>

int peers_list(const struct blob *blob, struct cell_call *call, struct peers *ret_peers)
{
	const struct member *member;
	int err = membership_update(call, blob->membership);

	*ret_peers = (struct peers){ 0 };
	list_walk(member, &blob->membership->members, struct member, node) {
		const struct peer peer = { .node = member->name, .is_up = member->is_linked };

		if (!err && member->is_listed)
			err = cell_append(call, ret_peers->n, ret_peers->at, peer);
	}
	return err;
}

int partner_check(const struct blob *blob, struct cell_call *call)
{
	struct gateway_member_list list = { 0 };
	struct core_replicas replicas;
	int err = core_get_replicas(call, &replicas);

	/* A node of a mesh has started its gateway. */
	if (err || replicas.n_nodes || !blob->membership->gateway)
		return err;
	err = gateway_list_members(call, &list);
	for (size_t i = 0; !err && i < list.n_members; i++)
		if (list.members[i].server)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s is no server, so its objects would have no copy; run the program on servers, as with `cell deploy --node %s`",
				blob->node, list.members[i].node);
	return err;
}

int peer_check(const struct blob *blob, struct cell_call *call)
{
	return membership_admit(call, blob->membership) ? 0 : cell_error(call)->code;
}

struct cell_call *peer_call(struct cell_call *call, const char *node, uint64_t timeout_ms)
{
	return member_call(call, BLOB_CELL, node, timeout_ms);
}

int peer_greet(struct blob *blob, struct cell_call *call, const char *node,
	       bool may_lack_copies)
{
	const struct blob_greeting ours = { .n_programs = blob->n_programs,
					    .programs = blob->programs,
					    .may_lack_copies = may_lack_copies };
	struct blob_greeting theirs;
	int err = blob_peer_greet(peer_call(call, node, PEER_TIMEOUT_MS), &ours, &theirs);

	if (err)
		return err;
	return programs_add(blob, call, theirs.programs, theirs.n_programs);
}

int peers_greet(struct blob *blob, struct cell_call *call, struct peers *ret_peers)
{
	struct cell_error absence = { 0 };
	bool may_lack_copies, has_partner = false;
	int err = peers_list(blob, call, ret_peers);

	if (err)
		return err;
	/* A node that misses this news counts the copies when its link is back. */
	may_lack_copies = blob->may_lack_copies;
	blob->may_lack_copies = false;
	for (size_t i = 0; i < ret_peers->n; i++) {
		struct peer *peer = &ret_peers->at[i];

		peer->is_up = peer_greet(blob, call, peer->node, may_lack_copies) == 0;
		has_partner |= peer->is_up;
		if (!peer->is_up)
			(void)cell_fail(&absence, CELL_UNAVAILABLE, "%s does not answer: %s",
					peer->node, cell_error(call)->text);
	}
	if (absence.code && !blob->absence.code)
		blob->absent_since_ns = cell_now_ns();
	blob->absence = absence;
	blob->has_partner = has_partner;
	return 0;
}

static uint64_t text_hash(const char *text, uint64_t seed)
{
	return XXH3_64bits_withSeed(text, strlen(text), seed);
}

static int peer_compare(const void *one, const void *other, void *seed)
{
	const struct peer *a = one, *b = other;
	const uint64_t rank_a = text_hash(a->node, *(uint64_t *)seed);
	const uint64_t rank_b = text_hash(b->node, *(uint64_t *)seed);

	if (a->is_up != b->is_up)
		return b->is_up - a->is_up;
	return (rank_a > rank_b) - (rank_a < rank_b);
}

void peers_sort(struct peers *peers, const char *id)
{
	uint64_t seed = text_hash(id, 0);

	if (peers->n)
		qsort_r(peers->at, peers->n, sizeof *peers->at, peer_compare, &seed);
}
