/* Before a rollout: does a version use a name of another application? */
#include "cmd_app.h"
#include "cmd_owners.h"

#include <cell/internal/clock.h>
#include <cell/internal/text.h>

struct next_usage {
	const char *cell;
	struct record_usage usage;
};

struct ownership {
	struct command *command;
	struct owners *owners;
	struct party own; /* as it will be */
	struct next_usage *next;
	size_t n_next;
	struct claim *claims; /* of the next release, one for each name */
	size_t n_claims;
	const char *env;  /* as in the planner */
	bool is_undo;     /* or a rollback */
	bool is_rollback; /* it is never refused */
	bool is_local;    /* a build or a run, and no deploy */
	bool is_refused;
};

static const struct record_usage no_usage = { .bundle = "" };

const struct record_usage *ownership_usage_next(const struct ownership *ownership,
						const char *cell)
{
	for (size_t i = 0; i < ownership->n_next; i++)
		if (strcmp(ownership->next[i].cell, cell) == 0)
			return &ownership->next[i].usage;
	return &no_usage;
}

const struct record_usage *ownership_usage_now(const struct ownership *ownership,
					       const char *cell)
{
	const struct claimant *claimant = claimant_find(ownership->owners, cell);

	return claimant && !claimant->deployment->ended ? &claimant->usage : &no_usage;
}

static const struct claim *next_claim_find(const struct ownership *ownership,
					   const char *name)
{
	for (size_t i = 0; i < ownership->n_claims; i++)
		if (strcmp(ownership->claims[i].name, name) == 0)
			return &ownership->claims[i];
	return NULL;
}

/* ---- what people are told ---- */

static const char *party_text(const struct ownership *ownership, const struct party *party)
{
	return command_text(ownership->command, "the %s %s",
			    party->is_application ? "application" : "cell", party->name);
}

static void finding_print(struct ownership *ownership, bool refuses, const char *text)
{
	struct command *command = ownership->command;

	if (!refuses || ownership->is_rollback) {
		warn_always(command, "%s", text);
		return;
	}
	ownership->is_refused = true;
	out_print(&command->err, OUT_PLAIN, "%s: %s\n", command->name, text);
}

#define advice_print(ownership, format, ...)                                                 \
	out_print(&(ownership)->command->err, OUT_PLAIN, "  " format "\n", __VA_ARGS__)

static void shares_advise(struct ownership *ownership, const struct party *host,
			  const struct party *guest)
{
	advice_print(ownership,
		     "to share it, add to [app] of %s.app, and deploy that:   shares = %s",
		     host->name, guest->name);
}

static const char *harm_text(const char *name)
{
	if (item_is(name, "topic"))
		return "each gets the other's messages";
	if (item_is(name, "role"))
		return "it opens the guards of both";
	if (item_is(name, "secret"))
		return "both read one value";
	return "both have the same rows";
}

/* OWNER no longer uses its name. */
static void leftover_advise(struct ownership *ownership, const struct claim *owner)
{
	const char *path = item_path(owner->name);

	if (item_is(owner->name, "secret"))
		advice_print(
			ownership,
			"%s no longer uses it; to free the name:   cell secret remove %s%s",
			owner->party->name, path, ownership->env);
	else if (item_is(owner->name, "table"))
		advice_print(
			ownership,
			"%s no longer uses it; to delete its data:   cell db drop --force %s%s",
			owner->party->name, path, ownership->env);
	else if (owner->party->is_application)
		advice_print(
			ownership,
			"%s no longer uses it; to delete its data:   cell app delete %s %s%s",
			owner->party->name, owner->party->name, owner->name, ownership->env);
}

/* ---- judging ---- */

static bool has_user(const struct owners *owners, const char *name)
{
	for (size_t i = 0; i < owners->claims.n; i++)
		if (owners->claims.at[i].is_used &&
		    strcmp(owners->claims.at[i].name, name) == 0)
			return true;
	return false;
}

static void guest_judge(struct ownership *ownership, const struct claim *owner, bool is_new)
{
	const struct party *own = &ownership->own;
	const enum sharing sharing = sharing_judge(owner->party, own, is_new);
	struct command *command = ownership->command;
	const char *whose = command_text(command, "the %s belongs to %s", owner->name,
					 party_text(ownership, owner->party));

	if (sharing == SHARING_AGREED) {
		if (is_new && (own->is_application || owner->party->is_application))
			command_note(command, "%s, and %s shares it", whose, own->name);
		return;
	}
	if (sharing == SHARING_OWNER_REFUSES && owner->party->may_be_private)
		finding_print(
			ownership, true,
			command_text(command,
				     "%s, which may be private: start a node that has its "
				     "bundle, or deploy it again",
				     whose));
	else if (sharing == SHARING_OWNER_REFUSES)
		finding_print(ownership, is_new || !ownership->is_undo,
			      command_text(command, "%s, which is private", whose));
	else if (sharing == SHARING_GUEST_REFUSES)
		finding_print(ownership, true,
			      command_text(command, "%s, and %s is private", whose,
					   own->name));
	else
		finding_print(ownership, false,
			      command_text(command, "%s, and %s uses it too, so %s", whose,
					   own->name, harm_text(owner->name)));
	advice_print(ownership, "to keep them apart, give it another name in %s", own->name);
	if (sharing == SHARING_OWNER_REFUSES || !own->is_application)
		shares_advise(ownership, owner->party, own);
	else
		shares_advise(ownership, own, owner->party);
	if (!has_user(ownership->owners, owner->name))
		leftover_advise(ownership, owner);
}

/* Whether CLAIM is its party's first that uses the name. */
static bool is_first_use(const struct claims *claims, const struct claim *claim)
{
	const struct claims before = { .at = claims->at, .n = (size_t)(claim - claims->at) };

	return claim->is_used && !party_uses(&before, claim->party, claim->name);
}

static void guests_judge(struct ownership *ownership, const char *name)
{
	const struct claims *claims = &ownership->owners->claims;
	const struct party *own = &ownership->own;

	for (const struct claim *it = claims->at; it < claims->at + claims->n; it++) {
		if (it->party == own || strcmp(it->name, name) != 0 ||
		    !is_first_use(claims, it) ||
		    sharing_judge(own, it->party, false) == SHARING_AGREED)
			continue;
		warn_always(ownership->command, "%s uses the %s of %s too, so %s%s",
			    party_text(ownership, it->party), name, own->name,
			    harm_text(name),
			    own->is_private ? "; it runs on, but its deploys are refused"
					    : "");
		if (own->is_application)
			shares_advise(ownership, own, it->party);
	}
}

/* No deploy takes a role away from its users. */
static void former_role_warn(struct ownership *ownership, const char *name)
{
	const struct claims *claims = &ownership->owners->claims;
	const struct party *own = &ownership->own;

	for (const struct claim *it = claims->at; it < claims->at + claims->n; it++) {
		if (it->party == own || strcmp(it->name, name) != 0 ||
		    sharing_judge(it->party, own, false) == SHARING_AGREED)
			continue;
		warn_always(ownership->command,
			    "%s has had the %s, and users who still have it get it in %s; "
			    "`cell auth users%s` shows them",
			    party_text(ownership, it->party), name, own->name,
			    ownership->env);
		return;
	}
}

static void name_judge(struct ownership *ownership, const char *name)
{
	const struct claims *claims = &ownership->owners->claims;
	const struct claim *owner = owner_find(claims, name);

	if (owner && owner->party != &ownership->own)
		guest_judge(ownership, owner, !party_uses(claims, &ownership->own, name));
	else if (owner && !ownership->is_local)
		guests_judge(ownership, name);
	else if (!owner && item_is(name, "role"))
		former_role_warn(ownership, name);
}

/* Tables, buckets and jobs have their cell's name. So a cell of that name would get them. */
static void ended_cell_judge(struct ownership *ownership, const struct claimant *ended)
{
	const struct party *owner = ended->party;
	const char *cell = ended->deployment->cell;

	if (!owner->is_application || !claimant_has_data(ownership->owners, ended))
		return;
	finding_print(
		ownership, owner->is_private && !party_shares_with(owner, &ownership->own),
		command_text(ownership->command,
			     "the application %s has left data under the cell %s, and a "
			     "cell of that name gets it",
			     owner->name, cell));
	advice_print(ownership, "to take the data over:   %s--accept other-app",
		     ownership->is_local ? "cell deploy " : "");
	advice_print(ownership, "to delete it:   cell app delete %s cell %s%s", owner->name,
		     cell, ownership->env);
}

/* ---- the party that deploys ---- */

static int next_read(struct ownership *ownership, const struct planner *planner,
		     const struct changed_cell *cells, size_t n)
{
	struct party *own = &ownership->own;

	*own = (struct party){ .is_application = *planner->application != '\0',
			       .is_deployed = true };
	own->name = own->is_application ? planner->application : cells[0].name;
	ownership->next = command_alloc(ownership->command, n * sizeof *ownership->next);
	for (size_t i = 0; i < n; i++) {
		struct next_usage *next = &ownership->next[ownership->n_next];
		int err;

		if (!cells[i].version)
			continue;
		err = usage_of_version(ownership->command, planner, cells[i].version,
				       &next->usage);
		if (err)
			return err;
		next->cell = cells[i].name;
		ownership->n_next++;
		own->is_private = next->usage.is_private;
		own->shares = next->usage.shares;
		own->n_shares = next->usage.n_shares;
	}
	return 0;
}

static bool is_named(const struct party *party, const struct party *own)
{
	return party->is_application == own->is_application &&
	       strcmp(party->name, own->name) == 0;
}

/* A cell that runs brings its claims along. Other checks ask for --accept then. */
static bool joins(const struct ownership *ownership, const struct options *o,
		  const struct claimant *claimant)
{
	if (is_named(claimant->party, &ownership->own))
		return true;
	if (ownership_usage_next(ownership, claimant->deployment->cell) == &no_usage)
		return false;
	return !claimant->deployment->ended || !claimant->party->is_application || o->force ||
	       options_accept(o, "other-app");
}

/* Give the deploying party its cells. Its claims come last, so that it loses a tie. */
static void cells_gather(struct ownership *ownership, const struct options *o)
{
	struct owners *owners = ownership->owners;
	struct claimant *const end = owners->claimants + owners->n_claimants;
	struct claims *claims = &owners->claims;
	struct claim *sorted = command_alloc(ownership->command, claims->n * sizeof *sorted);
	size_t front = 0, back = claims->n;

	for (struct claimant *it = owners->claimants; it < end; it++) {
		it->party->is_deployed = false;
		if (joins(ownership, o, it))
			it->party = &ownership->own;
	}
	for (struct claimant *it = owners->claimants; it < end; it++)
		it->party->is_deployed |= !it->deployment->ended;
	for (struct claim *it = claims->at; it < claims->at + claims->n; it++) {
		it->party = claimant_find(owners, it->cell)->party;
		if (it->party == &ownership->own)
			sorted[--back] = *it;
		else
			sorted[front++] = *it;
	}
	claims->at = sorted;
}

static int claims_make(struct ownership *ownership, const struct record_usage *usage)
{
	int err = 0;

	for (size_t i = 0; !err && i < usage->n_names; i++)
		if (!next_claim_find(ownership, usage->names[i]))
			err = cell_append(command_call(ownership->command),
					  ownership->n_claims, ownership->claims,
					  claim_next(&ownership->owners->claims,
						     &ownership->own, usage->names[i],
						     clock_ms(CLOCK_REALTIME)));
	return err;
}

static int all_judge(struct ownership *ownership)
{
	for (size_t i = 0; i < ownership->n_next; i++) {
		const struct claimant *last =
			claimant_find(ownership->owners, ownership->next[i].cell);

		if (last && last->party != &ownership->own)
			ended_cell_judge(ownership, last);
	}
	for (size_t i = 0; i < ownership->n_claims; i++)
		name_judge(ownership, ownership->claims[i].name);
	if (!ownership->is_refused)
		return 0;
	return command_fail(ownership->command, CELL_PERMISSION_DENIED,
			    "%s; see Several applications in cell-app(5)",
			    ownership->is_local ? "it may not run on this node"
						: "nothing was changed");
}

int ownership_check(struct changes *changes, const struct options *o,
		    const struct changed_cell *cells, size_t n)
{
	struct command *command = changes->command;
	struct ownership *ownership = command_alloc(command, sizeof *ownership);
	int err;

	*ownership = (struct ownership){ .command = command,
					 .env = changes->planner.env,
					 .is_undo = o->is_undo,
					 .is_rollback = o->is_undo && o->force };
	changes->ownership = ownership;
	err = owners_read(command, &changes->deployments, &ownership->owners)
		      ?: next_read(ownership, &changes->planner, cells, n);
	if (err)
		return err;
	cells_gather(ownership, o);
	for (size_t i = 0; !err && i < ownership->n_next; i++)
		err = claims_make(ownership, &ownership->next[i].usage);
	if (err || !changes->is_judged)
		return err;
	return all_judge(ownership);
}

int ownership_check_local(struct owners *owners, const struct app_file *file,
			  const char *cell, const struct record_usage *usage)
{
	struct ownership ownership = {
		.command = owners->command,
		.owners = owners,
		.own = { .name = file->name ?: cell,
			 .is_application = file->name != NULL,
			 .is_deployed = true,
			 .is_private = file->is_private,
			 .shares = file->shares,
			 .n_shares = file->n_shares },
		.next = command_alloc(owners->command,
				      (file->n_cells + 1) * sizeof *ownership.next),
		.env = "",
		.is_local = true,
	};

	ownership.next[ownership.n_next++] = (struct next_usage){ cell, *usage };
	/* Its other cells may have been deployed alone. */
	for (size_t i = 0; i < file->n_cells; i++) {
		const struct claimant *other =
			claimant_find(owners, base_name(file->cells[i]));

		if (other && !other->party->is_application)
			ownership.next[ownership.n_next++].cell = other->deployment->cell;
	}
	cells_gather(&ownership, &(struct options){ 0 });
	return claims_make(&ownership, usage) ?: all_judge(&ownership);
}

/* ---- the release ---- */

static int claim_record(struct command *command, const struct claim *claim,
			struct record_record *record)
{
	const struct record_claim stored = { .name = claim->name,
					     .since_ms = claim->since_ms,
					     .is_guest = claim->is_guest };

	return cell_append(command_call(command), record->n_claims, record->claims, stored);
}

int ownership_record(const struct ownership *ownership, const struct deploy_grant *grant,
		     struct record_record *record)
{
	const struct record_usage *next = ownership_usage_next(ownership, grant->cell);
	const struct claimant *last = claimant_find(ownership->owners, grant->cell);
	const struct claims *claims = &ownership->owners->claims;
	struct command *command = ownership->command;
	struct record_usage *usages =
		command_alloc(command, grant->n_bundles * sizeof *usages);
	int err = 0;

	usages[0] = *next;
	for (size_t i = 1; !err && i < grant->n_bundles; i++)
		err = claimant_usage(command, last, grant->bundles[i].bundle, &usages[i]);
	record->usages = usages;
	record->n_usages = grant->n_bundles;
	for (size_t i = 0; !err && i < next->n_names; i++)
		err = claim_record(command, next_claim_find(ownership, next->names[i]),
				   record);
	for (const struct claim *it = claims->at; !err && it < claims->at + claims->n; it++)
		if (it->party == &ownership->own && strcmp(it->cell, grant->cell) == 0 &&
		    !strings_have(next->names, next->n_names, it->name))
			err = claim_record(command, it, record);
	return err;
}

bool ownership_lacks_record(const struct ownership *ownership, const char *cell)
{
	const struct claimant *last = claimant_find(ownership->owners, cell);
	const struct record_usage *next = ownership_usage_next(ownership, cell);

	return last && !last->record.n_usages && (next->is_private || next->n_shares);
}

/* ---- afterwards ---- */

void ownership_recheck(const struct ownership *ownership)
{
	struct command *command = ownership->command;
	struct deploy_copies all;
	struct owners *now;

	if (!ownership->n_claims || deployments_get(command, &all) ||
	    owners_read(command, &all, &now))
		return;
	for (const struct claim *it = now->claims.at; it < now->claims.at + now->claims.n;
	     it++) {
		if (!next_claim_find(ownership, it->name) ||
		    !is_first_use(&now->claims, it) ||
		    has_user(ownership->owners, it->name) ||
		    ownership_usage_next(ownership, it->cell) != &no_usage ||
		    sharing_judge(it->party, &ownership->own, false) == SHARING_AGREED)
			continue;
		warn_always(command, "%s has taken the %s at the same time, so %s",
			    party_text(ownership, it->party), it->name, harm_text(it->name));
	}
}

int ownership_check_delete(struct changes *changes, const char *item)
{
	const struct party own = { .name = changes->planner.application,
				   .is_application = true };
	const struct claim *owner;
	struct owners *owners;
	int err = owners_read(changes->command, &changes->deployments, &owners);

	if (err)
		return err;
	owner = owner_find(&owners->claims, item);
	if (!owner || !owner->party->is_application || is_named(owner->party, &own))
		return 0;
	return command_fail(changes->command, CELL_PERMISSION_DENIED,
			    "the %s belongs to the application %s, so nothing was deleted",
			    item, owner->party->name);
}
