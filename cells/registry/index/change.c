#include "change.h"

#include "../git/address.h"
#include "../package/version.h"
#include "../release/date.h"
#include "../trust/key.h"

#include <string.h>

static bool can_sign(const struct listing_key *key, int64_t time_s)
{
	return !key->is_retired && (!key->expires_at_s || time_s < key->expires_at_s);
}

static int refuse_key(const struct listing_key *key, const char *fingerprint,
		      struct cell_error *err)
{
	const char *why;

	if (!key)
		why = "is not one of the package's keys";
	else if (key->is_retired)
		why = "is retired";
	else
		why = string_format("expired at %s", date_format(key->expires_at_s));
	return cell_fail(err, CELL_PERMISSION_DENIED, "the key %s %s", fingerprint, why);
}

static int check_signer(const struct listing *listing, const char *signer, int64_t time_s,
			struct cell_error *err)
{
	const struct listing_key *key = listing_key(listing, signer);

	return key && can_sign(key, time_s)
		       ? 0
		       : refuse_key(key, public_key_fingerprint(signer), err);
}

int change_check_fingerprint(const struct listing *listing, const char *fingerprint,
			     int64_t time_s, struct cell_error *err)
{
	const struct listing_key *key = NULL;

	for (size_t i = 0; i < listing->n_keys; i++)
		if (!strcmp(public_key_fingerprint(listing->keys[i].key), fingerprint))
			key = &listing->keys[i];
	return !listing->name || (key && can_sign(key, time_s))
		       ? 0
		       : refuse_key(key, fingerprint, err);
}

static int check_key(const struct listing *listing, const struct entry *entry, int64_t time_s,
		     struct cell_error *err)
{
	const struct listing_key *key = listing_key(listing, entry->key.key);

	if (entry->action == ENTRY_RETIRE && !key)
		return cell_fail(err, CELL_NOT_FOUND, "the package has no key %s",
				 public_key_fingerprint(entry->key.key));
	if (entry->action == ENTRY_KEY && can_sign(&entry->key, time_s))
		return 0;
	for (size_t i = 0; i < listing->n_keys; i++)
		if (&listing->keys[i] != key && can_sign(&listing->keys[i], time_s))
			return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "this is the package's last valid key; add another one first");
}

int change_check(const struct listing *listing, const struct entry *entry, int64_t time_s,
		 struct cell_error *err)
{
	int r = listing->name ? check_signer(listing, entry->signer, time_s, err) : 0;

	if (r < 0)
		return r;
	if (!listing->name && entry->action != ENTRY_RELEASE)
		return cell_fail(err, CELL_NOT_FOUND, "the index has no such package");
	switch (entry->action) {
	case ENTRY_RELEASE:
		if (listing_release(listing, entry->release.version))
			return cell_fail(err, CELL_ALREADY_EXISTS,
					 "this version is published already");
		return address_check(entry->package.address, err);
	case ENTRY_YANK:
	case ENTRY_UNYANK:
		if (!listing_release(listing, entry->release.version))
			return cell_fail(err, CELL_NOT_FOUND,
					 "the package has no such version");
		break;
	case ENTRY_MOVE: return address_check(entry->package.address, err);
	case ENTRY_KEY:
	case ENTRY_RETIRE: return check_key(listing, entry, time_s, err);
	}
	return 0;
}

static void set_key(struct listing *listing, struct listing_key key)
{
	struct listing_key *known = listing_key(listing, key.key);

	if (known)
		*known = key;
	else
		array_add(listing->keys, listing->n_keys, key);
}

static void add_release(struct listing *listing, const struct entry *entry, int64_t time_s)
{
	struct release release = entry->release;
	size_t i = listing->n_releases;

	if (!listing->name)
		set_key(listing, (struct listing_key){ .key = entry->signer });
	listing->name = entry->package.name;
	listing->address = entry->package.address;
	release.signer = entry->signer;
	release.entered_at_s = time_s;
	array_add(listing->releases, listing->n_releases, release);
	for (;
	     i > 0 && version_compare(listing->releases[i - 1].version, release.version) > 0;
	     i--)
		listing->releases[i] = listing->releases[i - 1];
	listing->releases[i] = release;

	/* A fix to an old version does not bring its old description back. */
	if (listing_latest(listing) == &listing->releases[i]) {
		listing->summary = entry->package.summary;
		listing->license = entry->package.license;
		listing->keywords = entry->package.keywords;
	}
}

void change_apply(struct listing *listing, const struct entry *entry, int64_t time_s)
{
	struct release *release;

	switch (entry->action) {
	case ENTRY_RELEASE: add_release(listing, entry, time_s); break;
	case ENTRY_YANK:
	case ENTRY_UNYANK:
		release = listing_release(listing, entry->release.version);
		release->is_yanked = entry->action == ENTRY_YANK;
		release->yank_reason = entry->release.yank_reason;
		break;
	case ENTRY_MOVE: listing->address = entry->package.address; break;
	case ENTRY_KEY: set_key(listing, entry->key); break;
	case ENTRY_RETIRE: listing_key(listing, entry->key.key)->is_retired = true; break;
	}
}

bool change_is_done(const struct listing *listing, const struct entry *entry)
{
	const struct release *release =
		listing_release(listing, entry->release.version ?: "");
	const struct listing_key *key = listing_key(listing, entry->key.key ?: "");
	const char *reason = entry->release.yank_reason;

	switch (entry->action) {
	case ENTRY_RELEASE:
		return release && !strcmp(release->tag_hash, entry->release.tag_hash);
	case ENTRY_YANK:
		return release && release->is_yanked &&
		       (!reason || !strcmp(release->yank_reason ?: "", reason));
	case ENTRY_UNYANK: return release && !release->is_yanked;
	case ENTRY_MOVE:
		return listing->name && !strcmp(listing->address, entry->package.address);
	case ENTRY_KEY:
		return key && !key->is_retired &&
		       key->expires_at_s == entry->key.expires_at_s;
	case ENTRY_RETIRE: return key && key->is_retired;
	}
	return false;
}
