#include "envelope.h"

#include <cell/internal/manifest.h>
#include <errno.h>
#include <string.h>

bool envelope_fits(const struct mesh_envelope *envelope)
{
	return mesh_envelope_type.bound(envelope) <= ENVELOPE_SIZE_MAX;
}

size_t envelope_encode(const struct mesh_envelope *envelope, uint8_t out[ENVELOPE_SIZE_MAX])
{
	return (size_t)(mesh_envelope_type.encode(envelope, out) - out);
}

/* Tags end up on terminals, so they have only the characters that a manifest allows. */
static int check_tags(const char *const *tags, size_t n, struct cell_error *err)
{
	if (n > ENVELOPE_TAGS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%zu capabilities, limit %d", n,
				 ENVELOPE_TAGS_MAX);
	for (size_t i = 0; i < n; i++) {
		size_t len = strspn(tags[i], "abcdefghijklmnopqrstuvwxyz"
					     "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/+:");

		if (!len || len > ENVELOPE_TAG_SIZE_MAX || tags[i][len])
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "capability %zu is not a tag such as gpu:fast",
					 i + 1);
	}
	return 0;
}

int envelope_check_filter(const struct mesh_filter *filter, struct cell_error *err)
{
	if (!filter)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the filter is missing");
	if ((filter->cell[0] || filter->to_connect) && !cell_name_is_valid(filter->cell))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the filter has no name of a cell");
	return check_tags(filter->capabilities, filter->n_capabilities, err);
}

static int check_answer(const struct mesh_answer *answer, struct cell_error *err)
{
	int r = 0;

	if (answer->n_offers > ENVELOPE_OFFERS_MAX)
		return cell_fail(err, -EPROTO, "%zu offers, limit %d", answer->n_offers,
				 ENVELOPE_OFFERS_MAX);
	for (size_t i = 0; r == 0 && i < answer->n_offers; i++) {
		const struct mesh_offer *offer = &answer->offers[i];

		r = cell_name_is_valid(offer->cell)
			    ? check_tags(offer->capabilities, offer->n_capabilities, err)
			    : cell_fail(err, -EPROTO, "offer %zu has no name of a cell",
					i + 1);
	}
	return r;
}

static int count_fields(const struct mesh_envelope *envelope)
{
	return (envelope->n_certificate > 0) + (envelope->refusal != MESH_REFUSAL_NONE) +
	       (envelope->query != NULL) + (envelope->answer != NULL) +
	       (envelope->grant != NULL) + envelope->wants_grant;
}

int envelope_decode(struct mesh_envelope *ret_envelope, const uint8_t *bytes, size_t len,
		    struct cell_arena *arena, struct cell_error *err)
{
	struct cell_error why = { 0 };
	struct mesh_envelope envelope;
	int r = mesh_envelope_type.decode(&envelope, bytes, len, 0, arena, &why);

	if (r == 0 && count_fields(&envelope) > 1)
		r = cell_fail(&why, -EPROTO, "more than one field is set");
	if (r == 0 && envelope.query)
		r = envelope_check_filter(envelope.query->filter, &why);
	if (r == 0 && envelope.answer)
		r = check_answer(envelope.answer, &why);
	if (r < 0)
		return cell_fail(err, -EPROTO, "a malformed federation message: %s",
				 why.text);
	*ret_envelope = envelope;
	return 0;
}

bool envelope_keep_offer(struct mesh_offer *offer, struct cell_arena *arena)
{
	const char **tags = cell_arena_calloc(arena, offer->n_capabilities + 1, sizeof *tags);

	for (size_t i = 0; tags && i < offer->n_capabilities; i++) {
		tags[i] = cell_arena_strdup(arena, offer->capabilities[i]);
		if (!tags[i])
			return false;
	}
	offer->capabilities = tags;
	offer->cell = cell_arena_strdup(arena, offer->cell);
	return tags && offer->cell;
}
