/* Reads the claims of all deployments, and asks the mesh for the data that they have left. */
#include "cmd_owners.h"

#include "secret.cell.h"

#include <cell/internal/text.h>

struct claimant *claimant_find(const struct owners *owners, const char *cell)
{
	for (size_t i = 0; i < owners->n_claimants; i++)
		if (strcmp(owners->claimants[i].deployment->cell, cell) == 0)
			return &owners->claimants[i];
	return NULL;
}

/* ---- what a claim has left ---- */

/* A node that does not tell may have some. */
static bool entry_has_data(struct owners *owners, const struct record_entry *entry)
{
	const struct amount amount =
		inventory_count(&owners->inventory, entry->keeper, entry->item);

	return amount.stored || amount.waiting || amount.failed || amount.doubt;
}

bool claimant_has_data(struct owners *owners, const struct claimant *claimant)
{
	const struct record_record *record = &claimant->record;

	for (size_t i = 0; i < record->n_entries; i++) {
		const struct record_entry *entry = &record->entries[i];
		const bool is_of_cell = item_is(entry->item, "table") ||
					item_is(entry->item, "bucket") ||
					item_is(entry->item, "job");

		if (is_of_cell && strcmp(entry->cell, claimant->deployment->cell) == 0 &&
		    entry_has_data(owners, entry))
			return true;
	}
	return false;
}

static bool is_granted(struct owners *owners, const struct claim *claim)
{
	struct secret_listing listing;

	if (secret_list(cell_to(command_call(owners->command), "secret", 0), &listing))
		return true;
	for (size_t i = 0; i < listing.n_secrets; i++) {
		const struct secret_info *info = &listing.secrets[i];

		if (strcmp(info->name, item_path(claim->name)) == 0)
			return strings_have(info->cells, info->n_cells, claim->cell);
	}
	return false;
}

static bool claim_has_data(void *userdata, const struct claim *claim)
{
	struct owners *owners = userdata;
	const struct record_record *record = &claimant_find(owners, claim->cell)->record;

	if (item_is(claim->name, "secret"))
		return is_granted(owners, claim);
	for (size_t i = 0; i < record->n_entries; i++) {
		const struct record_entry *entry = &record->entries[i];

		if (strings_have(entry->names, entry->n_names, claim->name))
			return entry_has_data(owners, entry);
	}
	return false;
}

/* ---- one deployment ---- */

/* The version that WANTED is to run, or that it ran last. NULL if it has none. */
static const struct deploy_revision *revision_last(const struct deploy_deployment *wanted)
{
	if (!wanted->ended && revision_wanted(wanted))
		return revision_wanted(wanted);
	return wanted->n_history ? wanted->history[0].revision : NULL;
}

/* *IS_KNOWN becomes false if the version may be private. */
static int usage_read(struct command *command, const struct claimant *claimant,
		      const char *bundle, struct record_usage *ret_usage, bool *is_known)
{
	const struct deploy_allowed *allowed = deployment_allowed(&claimant->grant, bundle);
	const struct record_record *record = &claimant->record;
	int err;

	*ret_usage = (struct record_usage){ .bundle = bundle };
	for (size_t i = 0; i < record->n_usages; i++) {
		if (strcmp(record->usages[i].bundle, bundle) != 0)
			continue;
		*ret_usage = record->usages[i];
		return 0;
	}
	if (!allowed)
		return 0;
	err = usage_of_allowed(command, claimant->deployment->cell, allowed, ret_usage);
	if (err || !application_in(revision_last(claimant->deployment)))
		return err;
	/* A restart or an undo by an earlier release drops the usages of an application. */
	return usage_read_sharing(command, ret_usage, is_known);
}

int claimant_usage(struct command *command, const struct claimant *claimant,
		   const char *bundle, struct record_usage *ret_usage)
{
	return usage_read(command, claimant, bundle, ret_usage, &(bool){ true });
}

static int claimant_read(struct command *command, const struct deploy_deployment *wanted,
			 struct claimant *claimant)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	const struct deploy_revision *last = revision_last(wanted);
	struct deploy_grant *grant = &claimant->grant;
	bool is_known = true;
	int err = deployment_grant(wanted->release, arena, grant, &command->error);

	claimant->deployment = wanted;
	if (!err && grant->n_record)
		err = message_decode(arena, &record_record_type,
				     (struct cell_bytes){ .at = grant->record,
							  .len = grant->n_record },
				     &claimant->record, &command->error);
	if (err)
		return err;
	err = usage_read(command, claimant, last ? last->bundle : "", &claimant->usage,
			 &is_known);
	/* No node need keep the bundles of a cell that has ended. */
	claimant->may_be_private = !is_known && !wanted->ended;
	return err;
}

/* ---- parties ---- */

/* A cell that runs counts more than one that has ended; then the later release does. */
static bool is_newer(const struct claimant *a, const struct claimant *b)
{
	if (a->deployment->ended != b->deployment->ended)
		return b->deployment->ended;
	return application_in(revision_last(a->deployment))->release >
	       application_in(revision_last(b->deployment))->release;
}

static bool is_of(const struct claimant *claimant, const struct deploy_application *release)
{
	const struct deploy_application *its =
		application_in(revision_last(claimant->deployment));

	return release && its && strcmp(its->name, release->name) == 0;
}

/* Give FIRST and the other cells of its application their party. */
static void party_make(struct owners *owners, struct claimant *first)
{
	const struct deploy_application *release =
		application_in(revision_last(first->deployment));
	struct party *party = command_alloc(owners->command, sizeof *party);
	const struct claimant *newest = first;

	first->party = party;
	for (size_t i = 0; i < owners->n_claimants; i++) {
		struct claimant *other = &owners->claimants[i];

		if (!is_of(other, release))
			continue;
		other->party = party;
		if (is_newer(other, newest))
			newest = other;
	}
	*party = (struct party){ .name = release ? release->name : first->deployment->cell,
				 .is_application = release != NULL,
				 .is_deployed = !newest->deployment->ended,
				 .is_private = release && newest->usage.is_private,
				 .may_be_private = newest->may_be_private,
				 .shares = newest->usage.shares,
				 .n_shares = newest->usage.n_shares };
}

/* ---- claims ---- */

/* Add CLAIM for CLAIMANT, unless it has one on that name. */
static int claim_add(struct owners *owners, const struct claimant *claimant,
		     struct claim claim)
{
	struct claims *claims = &owners->claims;

	claim.cell = claimant->deployment->cell;
	claim.party = claimant->party;
	for (size_t i = claims->n; i-- > 0 && claims->at[i].cell == claim.cell;) {
		if (strcmp(claims->at[i].name, claim.name) != 0)
			continue;
		claims->at[i].is_used |= claim.is_used;
		return 0;
	}
	return cell_append(command_call(owners->command), claims->n, claims->at, claim);
}

/* A release without claims counts from the oldest version that its deployment remembers. */
static struct claim claim_guess(const struct deploy_deployment *wanted, const char *name,
				bool is_used)
{
	struct claim claim = { .name = name, .is_guest = true, .is_used = is_used };

	if (wanted->n_history)
		claim.since_ms = wanted->history[wanted->n_history - 1].at_ms;
	return claim;
}

static int usage_claim(struct owners *owners, const struct claimant *claimant,
		       const struct record_usage *usage)
{
	const struct deploy_deployment *wanted = claimant->deployment;
	int err = 0;

	for (size_t i = 0; !err && i < usage->n_names; i++)
		err = claim_add(owners, claimant,
				claim_guess(wanted, usage->names[i], !wanted->ended));
	return err;
}

static int claims_read(struct owners *owners, const struct claimant *claimant)
{
	const struct deploy_deployment *wanted = claimant->deployment;
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	const struct record_record *record = &claimant->record;
	struct record_usage usage = { 0 };
	int err = 0;

	for (size_t i = 0; !err && i < record->n_claims; i++)
		err = claim_add(owners, claimant,
				(struct claim){ .name = record->claims[i].name,
						.since_ms = record->claims[i].since_ms,
						.is_guest = record->claims[i].is_guest });
	for (size_t i = 0; !err && i < record->n_entries; i++) {
		const struct record_entry *entry = &record->entries[i];

		if (item_is(entry->item, "topic") && strcmp(entry->cell, wanted->cell) == 0)
			err = claim_add(owners, claimant,
					claim_guess(wanted, entry->item, false));
	}
	/* A rollout may still return to it. */
	if (!err && stable)
		err = claimant_usage(owners->command, claimant, stable->bundle, &usage);
	if (err)
		return err;
	return usage_claim(owners, claimant, &claimant->usage)
		       ?: usage_claim(owners, claimant, &usage);
}

int owners_read(struct command *command, const struct deploy_copies *deployments,
		struct owners **ret_owners)
{
	struct owners *owners = command_alloc(command, sizeof *owners);
	const size_t n = deployments->n_deployments;
	int err = 0;

	*owners = (struct owners){
		.command = command,
		.inventory.command = command,
		.claimants = command_alloc(command, n * sizeof *owners->claimants),
		.n_claimants = n,
		.claims = { .has_data = claim_has_data, .userdata = owners },
	};
	for (size_t i = 0; !err && i < n; i++)
		err = claimant_read(command, &deployments->deployments[i],
				    &owners->claimants[i]);
	for (size_t i = 0; !err && i < n; i++)
		if (!owners->claimants[i].party)
			party_make(owners, &owners->claimants[i]);
	for (size_t i = 0; !err && i < n; i++)
		err = claims_read(owners, &owners->claimants[i]);
	if (!err)
		*ret_owners = owners;
	return err;
}
