#include "sign.h"

#include "state.h"

#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

#define CONTEXT        "cell mesh signature 1"
#define SIGNATURE_SIZE (CERTIFICATE_SIZE + 64)

static struct strbuf signed_bytes(struct cell_call *call, const struct mesh_signed *in,
				  const uint8_t certificate[CERTIFICATE_SIZE])
{
	struct strbuf bytes = strbuf_new(cell_arena(call));

	strbuf_add(&bytes, CONTEXT, sizeof CONTEXT);
	strbuf_add(&bytes, in->purpose, strlen(in->purpose) + 1);
	strbuf_add(&bytes, (const char *)certificate, CERTIFICATE_SIZE);
	if (in->n_data)
		strbuf_add(&bytes, (const char *)in->data, in->n_data);
	return bytes;
}

static bool may_sign(const struct cell_call *call, const char *purpose)
{
	const struct facts *caller = facts_of_caller(call);
	const char *rest = caller ? text_after(purpose, caller->name) : NULL;

	return cell_call_peer(call)->is_owner || (rest && *rest == ' ');
}

int federation_sign(struct cell_call *call, void *self, const struct mesh_signed *in,
		    struct mesh_signed *out)
{
	const struct federation *federation = self;
	const struct policy *policy = &federation->policy;
	uint8_t *signature = cell_arena_alloc(cell_arena(call), SIGNATURE_SIZE);
	struct cell_error *err = cell_error_slot(call);
	struct strbuf bytes;

	if (!may_sign(call, in->purpose))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "the caller may not sign for this purpose");
	if (policy->role == POLICY_NO_KEY)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this mesh has no key; `cell mesh create` makes one");
	if (certificate_check_time(policy->certificate.expires_ms, clock_ms(CLOCK_REALTIME),
				   err) < 0)
		return cell_wrap(err, CELL_UNAVAILABLE, "this node's certificate");
	if (!signature)
		return no_memory(err, "a signature");
	certificate_encode(&policy->certificate, signature);
	bytes = signed_bytes(call, in, signature);
	if (bytes.failed)
		return no_memory(err, "a signature");
	identity_sign(signature + CERTIFICATE_SIZE, &federation->gateway->identity,
		      bytes.text, bytes.len);
	out->signature = signature;
	out->n_signature = SIGNATURE_SIZE;
	return 0;
}

int federation_verify(struct cell_call *call, void *, const struct mesh_signed *in,
		      struct mesh_signer *out)
{
	char *key = cell_arena_alloc(cell_arena(call), IDENTITY_TEXT_SIZE);
	struct certificate certificate;
	struct strbuf bytes;
	const uint8_t *node;
	int r;

	if (in->n_signature != SIGNATURE_SIZE)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "a signature of %zu bytes, not %d", in->n_signature,
				   SIGNATURE_SIZE);
	node = in->signature + IDENTITY_KEY_SIZE;
	r = certificate_decode(&certificate, in->signature, CERTIFICATE_SIZE, node,
			       cell_error_slot(call));
	if (r < 0)
		return r;
	bytes = signed_bytes(call, in, in->signature);
	if (!key || bytes.failed)
		return no_memory(cell_error_slot(call), "a signature");
	if (!identity_verify(in->signature + CERTIFICATE_SIZE, node, bytes.text, bytes.len))
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the signature is wrong");
	identity_print(key, certificate.mesh);
	*out = (struct mesh_signer){ .key = key, .expires_ms = certificate.expires_ms };
	return 0;
}
