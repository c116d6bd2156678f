/*
 * What cellc, and programs that start, declare. Each mode's tables change in one transaction.
 */
#include "../directory.h"
#include "../dispatch.h"
#include "../engine/alter.h"
#include "../gossip/gossip.h"
#include "../peers.h"
#include "provision_mode.h"

#include <cell/cell.h>
#include <cell/internal/table/deferred.h>
#include <cell/internal/table/rules.h>
#include <replica.cell.h>
#include <string.h>

/* The items of one mode. */
struct share {
	enum table_mode mode;
	const struct provision_item **items;
	struct macro_provision_request request;
	bool is_for_start; /* it is only checked: the program's start will make the change */
	struct replica_altered altered;
};

static int share_make(const struct provisioning *p, enum table_mode mode, struct share *ret)
{
	struct cell_arena *arena = cell_arena(p->call);
	struct macro_declared *all = cell_arena_calloc(arena, p->n, sizeof *all);
	size_t n = 0;

	*ret = (struct share){ mode, cell_arena_calloc(arena, p->n, sizeof *ret->items),
			       .request = { .declared = all, .program = "" } };
	if (!all || !ret->items)
		return -ENOMEM;
	for (const struct provision_item *item = p->items; item < p->items + p->n; item++)
		if (provision_mode_of(item) == mode) {
			ret->items[n] = item;
			all[n++] = *item->declared;
		}
	ret->request.n_declared = n;
	/* One developer's compiler must not change what all nodes use. */
	ret->is_for_start = n && mode != TABLE_LOCAL && p->is_compiling &&
			    peers_cluster(p->celldb->context.peers, p->call) != PEERS_ALONE;
	return 0;
}

static void refuse(struct cell_macro_work *work, const struct macro_declared *declared,
		   const struct replica_report *report, int status)
{
	for (size_t i = 0; i < report->n_refusals; i++) {
		const struct replica_refusal *refusal = &report->refusals[i];

		(void)cell_provision_refuse_member(work, declared, status, refusal->member,
						   refusal->attribute, "%s", refusal->text);
		if (*refusal->note)
			cell_macro_note(work, "%s", refusal->note);
	}
}

static int share_alter(const struct provisioning *p, struct share *share, bool only_check)
{
	const struct replica_altered *altered = &share->altered;
	/* A start, unlike the compiler, never goes back to an older declaration. */
	const bool is_owner = share->is_for_start || rules_are_restored_by(p->call);
	const struct request request = { .op = OP_ALTER,
					 .peer = is_owner ? REQUEST_OWNER
							  : request_peer(p->call),
					 .in = &share->request,
					 .out = &share->altered };
	size_t n = share->request.n_declared;
	int r;

	if (!n)
		return 0;
	share->request.only_check = only_check;
	if (only_check && !p->only_check && !share->is_for_start)
		share->request.program = ALTER_BEFORE_MIGRATION;
	share->altered = (struct replica_altered){ 0 };
	r = celldb_serve(p->celldb, share->mode, p->call, &request);
	if (r < 0)
		return cell_provision_refuse_member(p->work, share->items[0]->declared, r, "",
						    "table", "%s", cell_error(p->call)->text);
	for (size_t i = 0; i < n && i < altered->n_reports; i++)
		refuse(p->work, share->items[i]->declared, &altered->reports[i],
		       altered->status);
	if (altered->status)
		return cell_refuse(p->call, altered->status, "%s", altered->text);
	for (size_t i = 0; !only_check && share->mode != TABLE_LOCAL && i < n; i++)
		directory_note(p->celldb, share->items[i]->declared, share->mode);
	for (size_t i = 0; !only_check && share->mode == TABLE_GOSSIP && i < n; i++)
		gossip_note_declared(p->celldb->modes.gossip, share->items[i]->declared);
	return 0;
}

static int changes_tell(struct cell_macro_work *work, const struct share *share,
			const char *when)
{
	for (size_t i = 0; i < share->altered.n_reports; i++)
		for (size_t k = 0; k < share->altered.reports[i].n_changes; k++)
			if (cell_provision_changed(work, "%s%s", when,
						   share->altered.reports[i].changes[k]) < 0)
				return -ENOMEM;
	return 0;
}

/* The start will take a declaration that was changed back for that of an old program. */
static void changed_back_warn(const struct provisioning *p, const struct provision_item *item)
{
	const struct macro_attribute at = { .id = item->declared->attribute,
					    .ns = item->declared->ns };
	const struct cell_bytes body = { .at = item->declared->body,
					 .len = item->declared->n_body };

	if (item->declaration->shared || !rules_differ(p->call, body))
		return;
	cell_macro_warn(
		p->work, &at,
		"the cluster's table %s has later rules, and a start does not take them back",
		item->declaration->name);
	cell_macro_note(
		p->work,
		"`cell deploy` does; or start the program, and follow the advice of `cell health`");
}

/* Nothing changes unless all modes agree. If a later one fails then, the next try goes on. */
static int provision_all(struct provisioning *p, bool only_check)
{
	struct share shares[TABLE_MODES], *share, *const end = shares + TABLE_MODES;
	unsigned n_modes = 0;
	int r = provision_modes_check(p);

	for (enum table_mode mode = 0; r == 0 && mode < TABLE_MODES; mode++) {
		r = share_make(p, mode, &shares[mode]);
		n_modes += shares[mode].request.n_declared > 0;
	}
	for (share = shares; r == 0 && share < end; share++)
		if (only_check || share->is_for_start || n_modes > 1 || p->n_replaced)
			r = share_alter(p, share, true);
	for (share = shares; r == 0 && share < end; share++) {
		if (!only_check && !share->is_for_start)
			r = provision_modes_replace(p, share->mode)
				    ?: share_alter(p, share, false);
		if (r == 0)
			r = changes_tell(p->work, share,
					 share->is_for_start && !only_check ? TABLE_DEFERRED
									    : "");
		for (size_t i = 0; r == 0 && i < share->request.n_declared; i++)
			if (share->is_for_start && !only_check)
				changed_back_warn(p, share->items[i]);
	}
	return r;
}

/*
 * The answer names the states of these tables alone, not of all that the database has. That
 * of a replicated table is as it is declared: see depend_on_declared() in core/tables/table-server.
 */
static int states_tell(const struct provisioning *p)
{
	struct cell_arena *arena = cell_arena(p->call);
	int r = 0;

	for (size_t i = 0; r == 0 && i < p->n; i++) {
		const struct table_table *declaration = p->items[i].declaration,
					 *live = declaration;
		uint8_t digest[TABLE_DIGEST_SIZE];
		const char *id;

		if (!declaration)
			continue;
		if (table_mode_of(declaration) == TABLE_LOCAL)
			r = celldb_live(p->call, p->celldb, declaration->store,
					declaration->name, &live);
		if (r < 0)
			return r;
		id = table_state_id(arena, declaration->store, declaration->name);
		if (!id || table_state_digest(arena, live, digest) < 0)
			return -ENOMEM;
		r = cell_macro_depends(p->work, id, digest, sizeof digest);
	}
	return r;
}

int celldb_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		     bool only_check)
{
	struct provisioning p = { work, cell_macro_call(work),
				  .celldb = cell_macro_self(work) };
	const struct macro_declared *const *together = cell_provision_together(work, &p.n);
	int r, reported;

	if (declared != together[0])
		return 0;
	if (provision_sort(together, p.n, cell_arena(p.call), &p.items) < 0)
		return -ENOMEM;
	p.is_compiling = strcmp(request_peer(p.call).cell, ALTER_COORDINATOR) == 0;
	p.only_check = only_check;
	r = only_check ? 0 : rules_check_start(work);
	if (r == 0)
		r = provision_all(&p, only_check);
	if (r == 0 && !only_check)
		rules_note_start(work);
	reported = states_tell(&p);
	return r < 0 ? r : reported;
}
