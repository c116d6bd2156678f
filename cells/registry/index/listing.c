#include "listing.h"

#include "../package/package.h"
#include "../package/version.h"
#include "../trust/key.h"

#include <string.h>

struct listing_key *listing_key(const struct listing *listing, const char *key)
{
	for (size_t i = 0; i < listing->n_keys; i++)
		if (!strcmp(listing->keys[i].key, key))
			return &listing->keys[i];
	return NULL;
}

struct release *listing_release(const struct listing *listing, const char *version)
{
	for (size_t i = 0; i < listing->n_releases; i++)
		if (!strcmp(listing->releases[i].version, version))
			return &listing->releases[i];
	return NULL;
}

const struct release *listing_latest(const struct listing *listing)
{
	const struct release *prerelease = NULL;

	for (size_t i = listing->n_releases; i-- > 0;) {
		const struct release *release = &listing->releases[i];

		if (!release_is_offered(release))
			continue;
		if (!version_is_prerelease(release->version))
			return release;
		prerelease = prerelease ?: release;
	}
	return prerelease;
}

void listing_add_description(struct strings *parts, const struct listing *listing)
{
	fields_add(parts, "summary", listing->summary);
	fields_add(parts, "license", listing->license);
	fields_add(parts, "keywords", listing->keywords);
}

void listing_take_description(struct fields *fields, struct listing *listing)
{
	listing->summary = fields_optional(fields, "summary", text_is_printable) ?: "";
	listing->license = fields_optional(fields, "license", text_is_printable) ?: "";
	listing->keywords = fields_optional(fields, "keywords", text_is_printable) ?: "";
}

void listing_add_release(struct strings *parts, const struct release *release)
{
	fields_add(parts, "version", release->version);
	fields_add(parts, "tree", release->tree_hash);
	fields_add(parts, "tag", release->tag_hash);
	for (size_t i = 0; i < release->n_needs; i++) {
		const struct release_need *need = &release->needs[i];

		text_add(parts, "needs %s %s%s%s\n", need->name, need->version,
			 need->index ? " " : "", need->index ?: "");
	}
}

void listing_take_release(struct fields *fields, struct release *release)
{
	release->version = fields_require(fields, "version", version_is_valid);
	release->tree_hash = fields_require(fields, "tree", text_is_hash);
	release->tag_hash = fields_require(fields, "tag", text_is_hash);
	for (char *rest; (rest = fields_optional(fields, "needs", text_is_printable));) {
		struct release_need need;

		need.name = strsep(&rest, " ");
		need.version = strsep(&rest, " ");
		need.index = rest;
		if (!package_name_is_valid(need.name) || !need.version ||
		    !version_is_valid(need.version) ||
		    (need.index && !package_name_is_valid(need.index)))
			fields->fault = "needs";
		array_add(release->needs, release->n_needs, need);
	}
}

const char *listing_format(const struct listing *listing)
{
	struct strings parts = { 0 };

	fields_add(&parts, "package", listing->name);
	fields_add(&parts, "address", listing->address);
	listing_add_description(&parts, listing);
	fields_add(&parts, "head", listing->head);
	for (size_t i = 0; i < listing->n_keys; i++) {
		fields_add(&parts, "key", listing->keys[i].key);
		fields_add_number(&parts, "expires", listing->keys[i].expires_at_s);
		if (listing->keys[i].is_retired)
			strings_add(&parts, "retired\n");
	}
	for (size_t i = 0; i < listing->n_releases; i++) {
		const struct release *release = &listing->releases[i];

		strings_add(&parts, "\n");
		listing_add_release(&parts, release);
		fields_add(&parts, "signer", release->signer);
		fields_add_number(&parts, "time", release->entered_at_s);
		if (release->is_yanked)
			strings_add(&parts, "yanked\n");
		fields_add(&parts, "reason", release->yank_reason);
	}
	return strings_join(&parts, "");
}

static void parse_release(struct fields *fields, struct listing *listing)
{
	struct release release = { .name = listing->name, .address = listing->address };
	const struct listing_key *key;

	listing_take_release(fields, &release);
	release.signer = fields_require(fields, "signer", trust_key_is_valid);
	release.entered_at_s = fields_number(fields, "time", true);
	release.is_yanked = fields_skip(fields, "yanked");
	release.yank_reason = fields_optional(fields, "reason", text_is_printable) ?: "";
	key = listing_key(listing, release.signer);
	if (key)
		release.signer_expires_at_s = key->expires_at_s;
	else if (!fields->fault)
		fields->fault = "signer";
	array_add(listing->releases, listing->n_releases, release);
}

int listing_parse(const char *text, size_t len, struct listing *ret_listing,
		  struct cell_error *err)
{
	struct fields fields = { .at = text, .end = text + len };
	struct listing listing = { 0 };
	struct listing_key key;

	listing.name = fields_require(&fields, "package", package_name_is_valid);
	listing.address = fields_require(&fields, "address", text_is_printable);
	listing_take_description(&fields, &listing);
	listing.head = fields_require(&fields, "head", text_is_hash);
	while ((key.key = fields_optional(&fields, "key", trust_key_is_valid))) {
		key.expires_at_s = fields_number(&fields, "expires", false);
		key.is_retired = fields_skip(&fields, "retired");
		array_add(listing.keys, listing.n_keys, key);
	}
	while (fields_skip(&fields, ""))
		parse_release(&fields, &listing);
	if (fields.fault || fields.at != fields.end || !listing.n_releases)
		return cell_fail(err, CELL_DATA_LOSS, "a '%s' line is missing or invalid",
				 fields.fault ?: "version");
	*ret_listing = listing;
	return 0;
}

int listing_choose(const struct listing *listing, const char *version,
		   const struct release **ret_release, struct cell_error *err)
{
	const struct release *release =
		version ? listing_release(listing, version) : listing_latest(listing);

	/* If none is offered, the last one says why. */
	if (!release && !version && listing->n_releases)
		release = &listing->releases[listing->n_releases - 1];
	if (!release)
		return cell_fail(err, CELL_NOT_FOUND,
				 "%s has no release %s (see: cell registry show %s)",
				 listing->name, version ?: "yet", listing->name);
	if (release_is_revoked(release))
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "%s %s is revoked: its key had expired", release->name,
				 release->version);
	if (release->is_yanked)
		return cell_fail(err, CELL_NOT_FOUND, "%s %s is yanked%s%s", release->name,
				 release->version, *release->yank_reason ? ": " : "",
				 release->yank_reason);
	*ret_release = release;
	return 0;
}
