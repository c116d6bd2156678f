/* The accepted meshes and their signatures, through the gateway. Results live in the call. */
#pragma once

#include "state.h"

#include <cell/codec.h>
#include <mesh.cell.h>

/* An accepted mesh. */
struct peer {
	const char *name, *key;
	const char *own_key; /* of this mesh */
};

/* CELL_FAILED_PRECONDITION, with advice, unless this mesh accepts another. */
int meshes_get(struct cell_call *call, struct mesh_state *ret_meshes);

/* NAME is a name, a key, or a place such as "mesh:acme:3fa9c2d1". */
bool meshes_find(const struct mesh_state *meshes, const char *name, struct peer *ret_peer);
/* The same, with CELL_NOT_FOUND. */
int peer_get(struct cell_call *call, const char *name, struct peer *ret_peer);
/* The caller of a handler. CELL_PERMISSION_DENIED unless that is another mesh. */
int peer_of_caller(struct cell_call *call, struct peer *ret_peer);

/* CALL, but to the market on NODE of another mesh. */
struct cell_call *to_node(struct cell_call *call, const char *node);
/* CALL, but to any node of PEER. */
struct cell_call *to_mesh(struct cell_call *call, const struct peer *peer);
/* The same, for at most PEER_WAIT_MS. */
struct cell_call *to_peer(struct cell_call *call, const struct peer *peer);

int signature_make(struct cell_call *call, const char *purpose, struct cell_bytes data,
		   const uint8_t **ret_signature, size_t *ret_len);

/* CELL_UNAUTHENTICATED unless the mesh KEY has signed PROOF. */
int quote_verify(struct cell_call *call, const struct market_signed_quote *proof,
		 const char *key);
/* The same for one signature of a RECEIPT, by a certificate that was valid at its time. */
int receipt_verify_seller(struct cell_call *call, const struct market_receipt *receipt,
			  const struct market_terms *terms);
int receipt_verify_buyer(struct cell_call *call, const struct market_receipt *receipt,
			 const struct market_terms *terms);
