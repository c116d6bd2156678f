#include "meshes.h"

#include "terms.h"

#include <cell/internal/clock.h>
#include <cell/internal/foreign.h>
#include <stdio.h>

int meshes_get(struct cell_call *call, struct mesh_state *ret_meshes)
{
	const int err = mesh_show(call, ret_meshes);

	if (err)
		return cell_wrap(cell_error_slot(call), err, "the market needs the gateway");
	if (!*ret_meshes->key)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this mesh has no key; `cell mesh create` makes one");
	if (!ret_meshes->n_partners)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this mesh accepts no other; run `cell mesh accept KEY as NAME`");
	return 0;
}

bool meshes_find(const struct mesh_state *meshes, const char *name, struct peer *ret_peer)
{
	struct foreign_place place;

	if (foreign_parse(&place, name))
		name = place.mesh;
	for (size_t i = 0; i < meshes->n_partners; i++) {
		const struct mesh_partner *it = &meshes->partners[i];

		if (strcmp(it->name, name) == 0 || strcmp(it->key, name) == 0) {
			*ret_peer = (struct peer){ .name = it->name,
						   .key = it->key,
						   .own_key = meshes->key };
			return true;
		}
	}
	return false;
}

int peer_get(struct cell_call *call, const char *name, struct peer *ret_peer)
{
	struct mesh_state meshes;
	const int err = mesh_show(call, &meshes);

	if (err || meshes_find(&meshes, name, ret_peer))
		return err;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "no mesh is accepted as '%.60s'; see `cell mesh list`", name);
}

int peer_of_caller(struct cell_call *call, struct peer *ret_peer)
{
	const char *node = cell_call_peer(call)->node;

	if (!foreign_has_prefix(node))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only other meshes may call this");
	return peer_get(call, node, ret_peer);
}

int market_check_local(struct cell_call *call)
{
	if (foreign_has_prefix(cell_call_peer(call)->node))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "other meshes may not call this");
	return 0;
}

struct cell_call *to_node(struct cell_call *call, const char *node)
{
	const char *name = cell_arena_printf(cell_arena(call), MARKET_CELL "@%s", node);

	/* Without memory it names no mesh, so its stubs fail. */
	return cell_to(call, name ?: MARKET_CELL "@" FOREIGN_PREFIX, 0);
}

struct cell_call *to_mesh(struct cell_call *call, const struct peer *peer)
{
	char place[FOREIGN_PLACE_SIZE];

	(void)snprintf(place, sizeof place, FOREIGN_PREFIX "%s", peer->name);
	return to_node(call, place);
}

struct cell_call *to_peer(struct cell_call *call, const struct peer *peer)
{
	return to_mesh(cell_within_ms(call, PEER_WAIT_MS), peer);
}

/* ---- signatures ---- */

int signature_make(struct cell_call *call, const char *purpose, struct cell_bytes data,
		   const uint8_t **ret_signature, size_t *ret_len)
{
	const struct mesh_signed in = { .purpose = purpose,
					.n_data = data.len,
					.data = data.at };
	struct mesh_signed out;
	const int err = mesh_sign(call, &in, &out);

	if (err)
		return err;
	*ret_signature = out.signature;
	*ret_len = out.n_signature;
	return 0;
}

static int verify(struct cell_call *call, const struct mesh_signed *in, const char *key,
		  uint64_t time_ms)
{
	struct mesh_signer signer;
	const int err = mesh_verify(call, in, &signer);

	if (err)
		return cell_wrap(cell_error_slot(call), err, "%s", in->purpose);
	if (strcmp(signer.key, key) != 0)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "%s: another mesh has signed it", in->purpose);
	if (signer.expires_ms + SKEW_MAX_MS < time_ms)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "%s: the signer's certificate had expired", in->purpose);
	return 0;
}

int quote_verify(struct cell_call *call, const struct market_signed_quote *proof,
		 const char *key)
{
	const struct mesh_signed in = { .purpose = SIGNED_QUOTE,
					.n_data = proof->n_quote,
					.data = proof->quote,
					.n_signature = proof->n_signature,
					.signature = proof->signature };

	return verify(call, &in, key, clock_ms(CLOCK_REALTIME));
}

int receipt_verify_seller(struct cell_call *call, const struct market_receipt *receipt,
			  const struct market_terms *terms)
{
	const struct mesh_signed in = { .purpose = SIGNED_SALE,
					.n_data = receipt->n_terms,
					.data = receipt->terms,
					.n_signature = receipt->n_seller_signature,
					.signature = receipt->seller_signature };

	return verify(call, &in, terms->seller, terms->time_ms);
}

int receipt_verify_buyer(struct cell_call *call, const struct market_receipt *receipt,
			 const struct market_terms *terms)
{
	const struct mesh_signed in = { .purpose = SIGNED_PURCHASE,
					.n_data = receipt->n_terms,
					.data = receipt->terms,
					.n_signature = receipt->n_buyer_signature,
					.signature = receipt->buyer_signature };

	return verify(call, &in, terms->buyer, terms->time_ms);
}
