#include "transaction.h"

#include "rlp.h"

#include <errno.h>

#define TYPE_EIP_1559 "\x02"

static void access_put(struct strbuf *out, const struct eth_access *access, size_t n)
{
	struct strbuf entries = strbuf_new(out->arena);

	for (size_t i = 0; i < n; i++) {
		struct strbuf entry = strbuf_new(out->arena), keys = strbuf_new(out->arena);

		for (size_t k = 0; k < access[i].n_keys; k++)
			rlp_put_bytes(&keys, access[i].keys[k].bytes,
				      sizeof access[i].keys[k]);
		rlp_put_bytes(&entry, access[i].address.bytes, sizeof access[i].address);
		rlp_put_list(&entry, &keys);
		rlp_put_list(&entries, &entry);
	}
	rlp_put_list(out, &entries);
}

/* Without a SIGNATURE, it gives the bytes to sign. */
static int encode(struct cell_arena *arena, const struct eth_transaction *it,
		  const struct eth_signature *signature, struct cell_bytes *ret_bytes,
		  struct cell_error *err)
{
	struct strbuf fields = strbuf_new(arena), out = strbuf_new(arena);

	rlp_put_number(&fields, cell_uint256_of(it->chain_id));
	rlp_put_number(&fields, cell_uint256_of(it->nonce));
	rlp_put_number(&fields, it->priority_fee);
	rlp_put_number(&fields, it->max_fee);
	rlp_put_number(&fields, cell_uint256_of(it->gas));
	rlp_put_bytes(&fields, it->to.bytes, sizeof it->to);
	rlp_put_number(&fields, it->value);
	rlp_put_bytes(&fields, it->data.at, it->data.len);
	access_put(&fields, it->access, it->n_access);
	if (signature) {
		rlp_put_number(&fields, cell_uint256_of(signature->y_parity));
		rlp_put_number(&fields, signature->r);
		rlp_put_number(&fields, signature->s);
	}
	strbuf_put(&out, TYPE_EIP_1559);
	rlp_put_list(&out, &fields);
	if (out.failed)
		return cell_fail(err, -ENOMEM, "no memory for a transaction");
	*ret_bytes = (struct cell_bytes){ .len = out.len, .at = (const uint8_t *)out.text };
	return 0;
}

int eth_transaction_sign(struct cell_arena *arena, const struct eth_transaction *transaction,
			 const struct eth_key *key, struct cell_bytes *ret_raw,
			 struct cell_error *err)
{
	struct eth_signature signature;
	struct cell_bytes bytes = { 0 };
	int r;

	if (!transaction->chain_id)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the chain id is 0");
	r = encode(arena, transaction, NULL, &bytes, err);
	if (r < 0)
		return r;
	r = eth_key_sign(key, cell_keccak256(bytes.at, bytes.len), &signature, err);
	if (r < 0)
		return r;
	return encode(arena, transaction, &signature, ret_raw, err);
}
