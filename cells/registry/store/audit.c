/*
 * Anybody can write a lock, so its releases are compared with the indexes. Only an index that
 * does not answer is passed over. One that fails its check is an error.
 */
#include "workspace.h"

#include "../index/config.h"
#include "../release/date.h"
#include "source.h"

#include <string.h>

/* One of the user's indexes, opened when a pin needs it. */
struct witness {
	struct index index;
	bool is_open;
	bool was_fetched; /* or that was tried */
	bool is_fresh;
};

struct audit {
	struct workspace *workspace;
	enum index_freshness freshness;
	struct witness *witnesses;
	size_t n;
};

static int witness_open(const struct audit *audit, struct witness *witness,
			enum index_freshness freshness)
{
	struct command *command = audit->workspace->command;
	struct index index = { .name = witness->index.name,
			       .address = witness->index.address };
	int r = index_open(&index, freshness, &command->error);
	const char *warning = r < 0 ? command->error.text : index.warning;

	if (r < 0 && (audit->freshness == INDEX_FRESH ||
		      (r != CELL_UNAVAILABLE && r != CELL_DEADLINE_EXCEEDED)))
		return r;
	if (warning)
		command_note(command, "warning: %s", warning);
	if (r == 0)
		witness->index = index;
	witness->is_open = true;
	witness->was_fetched =
		freshness == INDEX_FRESH || (warning && freshness == INDEX_RECENT);
	witness->is_fresh = freshness == INDEX_FRESH && r == 0;
	command->error = (struct cell_error){ 0 };
	return 0;
}

/* LISTING stays as it is if the index lacks NAME, or is not at hand. */
static int witness_read(struct witness *witness, const char *name, struct listing *listing,
			struct cell_error *err)
{
	const struct indexes one = { &witness->index, 1 };
	const struct index *found;
	int r = witness->index.snapshot ? indexes_find(&one, NULL, name, &found, listing, err)
					: 0;

	return r == CELL_NOT_FOUND ? 0 : r;
}

/* A lock may be newer than our copy of the index, so a miss fetches that once. */
static int witness_ask(const struct audit *audit, struct witness *witness,
		       const struct release *release, struct listing *listing)
{
	struct cell_error *err = &audit->workspace->command->error;
	const char *project = audit->workspace->project;
	bool spares_network =
		audit->freshness == INDEX_RECENT && project && vendor_exists(project);
	int r = 0;

	if (!witness->is_open)
		r = witness_open(audit, witness,
				 spares_network ? INDEX_OFFLINE : audit->freshness);
	if (r == 0)
		r = witness_read(witness, release->name, listing, err);
	if (r < 0 || listing_release(listing, release->version) || witness->was_fetched ||
	    audit->freshness == INDEX_OFFLINE)
		return r;
	r = witness_open(audit, witness, INDEX_FRESH);
	return r < 0 ? r : witness_read(witness, release->name, listing, err);
}

/* Take over what an index can change after a release. release_verify() refuses a revoked one.
 */
static void adopt(struct command *command, struct pin *pin, const struct release *listed)
{
	pin->release.entered_at_s = listed->entered_at_s;
	pin->release.signer_expires_at_s = listed->signer_expires_at_s;
	pin->release.address = listed->address;
	pin->release.is_yanked = listed->is_yanked;
	/* Even with -q: it may be running. */
	if (release_is_revoked(listed))
		out_print(&command->err, OUT_WARN,
			  "%s: warning: %s is revoked; replace or remove it\n", command->name,
			  pin_label(pin));
	else if (listed->is_yanked)
		command_note(command,
			     "warning: %s is yanked%s%s (try: cell registry update %s)",
			     pin_label(pin), *listed->yank_reason ? ": " : "",
			     listed->yank_reason, listed->name);
}

/* Whether RELEASE can have entered the index since our copy was made. */
static bool may_be_newer(const struct witness *witness, const struct listing *listing,
			 const struct release *release)
{
	const struct listing_key *key = listing_key(listing, release->signer);

	if (witness->is_fresh || listing_release(listing, release->version))
		return false;
	return !listing->name || (key && !key->is_retired &&
				  (!key->expires_at_s || date_now() < key->expires_at_s));
}

static struct witness *witness_named(const struct audit *audit, const char *name)
{
	for (size_t i = 0; i < audit->n; i++)
		if (strcmp(audit->witnesses[i].index.name, name) == 0)
			return &audit->witnesses[i];
	return NULL;
}

/* If the user lacks the pin's index, any index that has the package takes its place. */
static int audit_pin(const struct audit *audit, struct pin *pin)
{
	const struct witness *own = witness_named(audit, pin->index), *objector = NULL;
	struct command *command = audit->workspace->command;

	for (size_t i = 0; i < audit->n; i++) {
		struct witness *witness = &audit->witnesses[i];
		struct listing listing = { 0 };
		const struct release *listed;
		int r;

		if (own && witness != own)
			continue;
		r = witness_ask(audit, witness, &pin->release, &listing);
		if (r < 0)
			return r;
		listed = listing_release(&listing, pin->release.version);
		if (listed && strcmp(listed->tag_hash, pin->release.tag_hash) == 0) {
			adopt(command, pin, listed);
			return 0;
		}
		if (listed && own)
			return workspace_check_tag(audit->workspace, pin, listed);
		if ((own || listing.name) && !may_be_newer(witness, &listing, &pin->release))
			objector = witness;
	}
	if (objector)
		return command_fail(command, CELL_PERMISSION_DENIED,
				    "the index %s does not list the %s of " LOCK_FILE,
				    objector->index.name, pin_label(pin));
	command_note(command, "warning: cannot check %s against the index %s", pin_label(pin),
		     pin->index);
	return 0;
}

int workspace_audit(struct workspace *workspace, enum index_freshness freshness)
{
	struct audit audit = { .workspace = workspace,
			       .freshness =
				       workspace->is_offline ? INDEX_OFFLINE : freshness };
	struct indexes indexes = workspace->indexes;
	bool is_open = indexes.n > 0, is_fresh = is_open && !workspace->is_offline;
	int r;

	/* Releases that are new in the lock have just come from their index. */
	if (!workspace->before.n)
		return 0;
	r = is_open ? 0 : indexes_read(&indexes, &workspace->command->error);
	for (size_t i = 0; r == 0 && i < indexes.n; i++)
		array_add(audit.witnesses, audit.n,
			  (struct witness){ indexes.items[i], is_open, is_fresh, is_fresh });
	for (size_t i = 0; r == 0 && audit.n && i < workspace->lock.n; i++)
		r = audit_pin(&audit, workspace->lock.pins[i]);
	return r;
}
