#include "signature.h"

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <string.h>

#define SIGNATURE_SIZE 64
/* Nothing else that the key signs begins so. */
#define DOMAIN "cell signed for "

static int text_of(struct cell_call *call, const struct gateway_signed *in,
		   struct strbuf *ret)
{
	*ret = strbuf_new(cell_arena(call));
	strbuf_put(ret, DOMAIN "%s", in->purpose);
	strbuf_add(ret, "", 1);
	if (in->n_data)
		strbuf_add(ret, (const char *)in->data, in->n_data);
	return ret->failed ? no_memory(cell_error_slot(call), "%zu bytes", in->n_data) : 0;
}

int signature_make(struct cell_call *call, const struct gateway *gateway,
		   const struct gateway_signed *in, struct gateway_signed *ret_signed)
{
	uint8_t *signature = cell_arena_alloc(cell_arena(call), SIGNATURE_SIZE);
	struct strbuf text;
	int err = text_of(call, in, &text);

	if (err || !signature)
		return err ? err : no_memory(cell_error_slot(call), "a signature");
	identity_sign(signature, &gateway->identity, text.text, text.len);
	*ret_signed = *in;
	ret_signed->n_key = IDENTITY_KEY_SIZE;
	ret_signed->key = gateway->identity.key;
	ret_signed->n_signature = SIGNATURE_SIZE;
	ret_signed->signature = signature;
	return 0;
}

int signature_check(struct cell_call *call, const struct gateway *gateway,
		    const struct gateway_signed *in, const char **ret_node)
{
	const struct roster_member *member;
	struct strbuf text;
	int err = text_of(call, in, &text);

	if (err)
		return err;
	if (in->n_key != IDENTITY_KEY_SIZE || in->n_signature != SIGNATURE_SIZE ||
	    !identity_verify(in->signature, in->key, text.text, text.len))
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the signature is wrong");
	member = roster_find(gateway->roster, in->key);
	if (!member || member->statement.is_removed || member->is_blocked)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "%s has signed it, and is %s",
				   member ? member->name : "an unknown node",
				   member && member->is_blocked ? "blocked"
								: "not a member of the mesh");
	*ret_node = cell_arena_strdup(cell_arena(call), member->name);
	return *ret_node ? 0 : no_memory(cell_error_slot(call), "a name");
}
