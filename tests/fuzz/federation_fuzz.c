/*
 * Bytes of other meshes, of members, and of the file `federation`. The first byte says which:
 * `e` an envelope, `l` a listing that its mesh has signed, `p` the file. A name of a mesh is
 * tried on every input.
 */
#include "gateway/federation/envelope.h"
#include "gateway/federation/listing.h"
#include "gateway/federation/policy.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct identity mesh, node;
static struct cell_error err;

/* Whatever a node keeps, it can read after a restart. */
static void check_stored(const struct policy *policy)
{
	static char text[POLICY_TEXT_MAX];
	struct policy again;

	cell_assert(policy_print(policy, text) < sizeof text);
	cell_assert(policy_parse(&again, text, node.key, &err) == 0);
	cell_assert(again.role == policy->role && again.n_accepted == policy->n_accepted);
}

static void try_envelope(const uint8_t *data, size_t size)
{
	struct policy policy = { 0 };
	struct certificate certificate;
	struct mesh_envelope envelope;
	struct cell_arena arena;

	cell_arena_init(&arena, ENVELOPE_ARENA_MAX);
	if (envelope_decode(&envelope, data, size, &arena, &err) == 0) {
		cell_assert(!envelope.query || envelope.query->filter);
		cell_assert(!envelope.answer ||
			    envelope.answer->n_offers <= ENVELOPE_OFFERS_MAX);
		(void)certificate_decode(&certificate, envelope.certificate,
					 envelope.n_certificate, node.key, &err);
		if (envelope.grant)
			(void)policy_take_grant(&policy, envelope.grant, mesh.key, node.key,
						&err);
		check_stored(&policy);
	}
	cell_arena_deinit(&arena);
}

static void try_listing(const uint8_t *data, size_t size)
{
	static const char context[] = "cell mesh listing 1";
	uint8_t message[sizeof context + LISTING_SIZE_MAX], again[LISTING_SIZE_MAX];
	uint8_t *bytes = message + sizeof context;
	struct listing listing;

	(void)listing_decode(&listing, data, size, mesh.key, &err);
	if (size > LISTING_SIZE_MAX - 64)
		return;
	memcpy(message, context, sizeof context);
	memcpy(bytes, data, size);
	identity_sign(bytes + size, &mesh, message, sizeof context + size);
	if (listing_decode(&listing, bytes, size + 64, mesh.key, &err) < 0)
		return;
	cell_assert(listing_encode(&listing, &mesh, again) == size + 64);
	cell_assert(memcmp(again, bytes, size + 64) == 0);
}

static void try_text(bool is_file, const char *text)
{
	char again[FOREIGN_PLACE_SIZE];
	struct foreign_place place;
	struct policy policy;

	if (is_file && policy_parse(&policy, text, node.key, &err) == 0)
		check_stored(&policy);
	if (!foreign_parse(&place, text))
		return;
	(void)snprintf(again, sizeof again, "mesh:%s%s%s", place.mesh, *place.id ? ":" : "",
		       place.id);
	cell_assert(strcmp(again, text) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text;

	if (!size)
		return 0;
	if (!mesh.seed[0]) {
		identity_from_seed(&mesh, (const uint8_t[IDENTITY_KEY_SIZE]){ 1 });
		identity_from_seed(&node, (const uint8_t[IDENTITY_KEY_SIZE]){ 5 });
	}
	if (*data == 'e')
		try_envelope(data + 1, size - 1);
	if (*data == 'l')
		try_listing(data + 1, size - 1);
	text = strndup((const char *)data + 1, size - 1);
	cell_assert(text);
	try_text(*data == 'p', text);
	free(text);
	return 0;
}
