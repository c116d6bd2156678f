#include "expand_internal.h"

#include "owners.h"
#include "references.h"
#include "save.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/internal/table/deferred.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- placing diagnostics ---- */

/* Whether A and B are the same but for spaces. */
static bool is_same_argument(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += strspn(a, " \t");
		b += strspn(b, " \t");
		if (*a != *b)
			return false;
		if (!*a)
			return true;
	}
}

/* Whether SPOT has the macro that SAID names: "check", "check(balance >= 0)". */
static bool is_macro(const struct expansion_spot *spot, const char *said,
		     struct cell_arena *arena)
{
	size_t n = strcspn(said, "(");

	if (strlen(spot->macro) != n || strncmp(spot->macro, said, n) != 0)
		return false;
	return !said[n] ||
	       is_same_argument(must_printf(arena, "(%s)", spot->argument), said + n);
}

/* What macro("column", …) at the declaration is about: unique(city, street). */
static bool is_about(const struct expansion_spot *spot, const struct macro_diagnostic *d)
{
	return !*spot->member && *d->member && strcmp(spot->argument, d->member) == 0 &&
	       strlen(spot->macro) == strcspn(d->macro, "(") &&
	       strncmp(spot->macro, d->macro, strlen(spot->macro)) == 0;
}

/*
 * The spot of SITE that D names: the macro at the member, or one at the declaration that is
 * about the member, or the member. NULL: the site itself.
 */
static const struct expansion_spot *find_spot(const struct expansion_site *site,
					      const struct macro_diagnostic *d,
					      struct cell_arena *arena)
{
	const struct expansion_spot *about = NULL, *member = NULL;

	for (size_t i = 0; i < site->n_spots; i++) {
		const struct expansion_spot *spot = &site->spots[i];

		if (is_about(spot, d))
			about = spot;
		if (strcmp(spot->member, d->member) != 0)
			continue;
		if (*d->macro && is_macro(spot, d->macro, arena))
			return spot;
		if (*d->member && !*spot->macro)
			member = spot;
	}
	return about ? about : member;
}

void provision_say(const struct expansion *e, const struct macro_diagnostic *d,
		   struct diag *diag)
{
	const struct expansion_site *site = d->attribute > 0 && d->attribute <= e->n_declared
						    ? &e->sites[d->attribute - 1]
						    : NULL;
	const char *ns = *d->ns ? d->ns : site ? site->ns : NULL, *name = NULL;
	const struct expansion_spot *spot = NULL;
	enum severity severity = (enum severity)d->severity;

	/* An engine warns of its tables' state. The source must still build with -Werror. */
	if (severity == SEVERITY_WARNING && ns && table_engine_of_namespace(ns))
		severity = SEVERITY_CAUTION;
	if (site && strcmp(site->ns, ns) == 0) {
		spot = find_spot(site, d, e->origin->arena);
		name = spot && *spot->macro ? spot->macro : site->name;
	}
	diag_say(diag, severity,
		 spot   ? &spot->at
		 : site ? &site->at
			: NULL,
		 ns, "%s%s%s%s%s", ns ? ns : "", name ? "::" : "", name ? name : "",
		 ns ? ": " : "", d->text);
	for (size_t i = 0; i < d->n_notes; i++)
		diag_say(diag, SEVERITY_NOTE, NULL, ns, "%s", d->notes[i]);
}

/* ---- references to other files ---- */

/*
 * Whether E refers to a table that another file has yet to create or rename. make may compile
 * that file later. The program provisions all its tables together when it starts.
 */
static bool must_wait(const struct expansion *e, const struct macro_macros *catalogs,
		      struct diag *diag)
{
	struct cell_arena *arena = e->origin->arena;
	const struct reference *open;
	size_t n = references_open(e->declared, e->n_declared, arena, &open);

	for (size_t i = 0; i < n; i++) {
		const char *file = references_exists(catalogs, open[i].ns, open[i].state)
					   ? NULL
					   : references_source(e->origin->project.root,
							       open[i].ns, open[i].target,
							       &e->basis.main_file, 1, arena);

		if (!file)
			continue;
		diag_say(diag, SEVERITY_NOTE, NULL, NULL,
			 "table %s refers to %s of %s, which does not exist yet: this file's "
			 "tables are provisioned when the program starts",
			 open[i].table->name, open[i].target, file);
		return true;
	}
	return false;
}

/* ---- changed states ---- */

/* Whether a state that was looked at is another one now. */
static bool has_changed(const struct expansion_origin *origin,
			const struct macro_provisioned *done)
{
	for (size_t i = 0; i < done->n_states; i++) {
		const struct macro_state *now = &done->states[i];
		const char *digest = hex_of(origin->arena, now->digest, now->n_digest);

		for (size_t k = 0; k < origin->n_states; k++)
			if (strcmp(origin->states[k].id, now->id) == 0 &&
			    strcmp(origin->states[k].digest, digest) != 0)
				return true;
	}
	return false;
}

static bool is_same_text(const struct expansion *a, const struct expansion *b)
{
	bool same =
		a->splice.n_insertions == b->splice.n_insertions && a->n_units == b->n_units;

	for (size_t i = 0; same && i < a->splice.n_insertions; i++)
		same = strcmp(a->splice.insertions[i].text, b->splice.insertions[i].text) ==
		       0;
	for (size_t i = 0; same && i < a->n_units; i++)
		same = strcmp(a->units[i].text, b->units[i].text) == 0;
	return same;
}

/*
 * A table that was made has another digest than one that was not: asked with it, providers
 * mostly answer the same. Else what was compiled is old already.
 */
static int refresh(struct expansion *e, struct session *session, struct diag *diag)
{
	const struct expansion_origin *origin = e->origin;
	struct expansion again;
	int r;

	session_forget(session);
	r = expand_unit(&again, &origin->unit, session, &origin->project, origin->arena,
			diag);
	if (r == 0 && !is_same_text(e, &again))
		diag_say(diag, SEVERITY_WARNING, &e->sites[0].at, e->sites[0].ns,
			 "provisioning changed the generated code: build again");
	/* The keys have the new state in them, and files have keys in their names. */
	if (r == 0) {
		e->depends = again.depends;
		e->n_depends = again.n_depends;
	}
	return r;
}

void expand_restore(struct expansion *e, const struct project *project,
		    struct cell_arena *arena)
{
	struct expansion_origin *origin = must_new(arena, struct expansion_origin, 1);

	*origin = (struct expansion_origin){ .is_from_cache = true,
					     .project = *project,
					     .arena = arena,
					     .states = e->basis.states,
					     .n_states = e->basis.n_states };
	e->origin = origin;
}

void expand_undo(const struct expansion *e, struct diag *diag)
{
	const struct expansion_origin *origin = e->origin;

	if (origin && origin->trace)
		save_undo(&origin->project, &origin->providers, origin->trace, origin->arena,
			  diag);
}

int expand_provision(struct expansion *e, struct session *session, struct diag *diag,
		     bool *ret_changed)
{
	struct macro_provision_request request = { .n_declared = e->n_declared };
	struct macro_provisioned done = { 0 };
	struct macro_declared *declared;
	struct cell_error err = { .code = 0 };
	size_t before = diag_errors(diag);
	int r;

	if (e->n_declared == 0)
		return 0;
	/* How long the compiler took is not the cells' time. */
	session_begin_file(session);
	if (!session_catalogs(session) || must_wait(e, session_catalogs(session), diag))
		return 0;
	if (!owners_allow(e, session_program(session), diag)) {
		expand_undo(e, diag);
		return -EINVAL;
	}
	/* Ids are unique in a declaration only; here they count through. */
	declared = must(calloc(e->n_declared, sizeof *declared));
	for (size_t i = 0; i < e->n_declared; i++) {
		declared[i] = e->declared[i];
		declared[i].attribute = (uint32_t)i + 1;
	}
	request.declared = declared;
	request.program = session_program(session);
	request.only_check = session_is_deployed(session);
	r = session_provision(session, &request, &done, &err);
	free(declared);
	for (size_t i = 0; r == 0 && i < done.n_diagnostics; i++)
		provision_say(e, &done.diagnostics[i], diag);
	for (size_t i = 0; r == 0 && i < done.n_changes; i++) {
		/* The link reports these, once for all files. */
		if (starts_with(done.changes[i], TABLE_DEFERRED))
			continue;
		diag_say(diag, SEVERITY_NOTE, NULL, NULL, "%s%s",
			 request.only_check ? "the rollout will make this change: " : "",
			 done.changes[i]);
	}
	if (r < 0)
		diag_say(diag, SEVERITY_ERROR, &e->sites[0].at, e->sites[0].ns,
			 "%s", err.text);
	if (r == 0 && done.status) {
		r = cell_status_from_wire(done.status);
		if (diag_errors(diag) == before)
			diag_say(diag, SEVERITY_ERROR, &e->sites[0].at,
				 e->sites[0].ns, "provisioning was refused: %s",
				 cell_status_name(r));
		/* After other failures, the change may have been made. */
		if (r == CELL_FAILED_PRECONDITION || r == CELL_INVALID_ARGUMENT)
			expand_undo(e, diag);
	}
	if (r == 0 && diag_errors(diag) == before && !e->origin->project.locked &&
	    !e->is_degraded && has_changed(e->origin, &done)) {
		if (ret_changed)
			*ret_changed = true;
		if (e->origin->is_from_cache)
			return EXPAND_CHANGED;
		r = refresh(e, session, diag);
	}
	return r < 0 ? r : diag_errors(diag) > before ? -EINVAL : 0;
}
