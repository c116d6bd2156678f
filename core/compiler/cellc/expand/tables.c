/* Tables that have left the source since the lock was written. */
#include "expand_internal.h"

#include "references.h"
#include "session.h"

#include <cell/internal/guess.h>
#include <cell/internal/table/former.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <string.h>

/* Whether the lock says that a file of this unit has declared the target of REFERENCE. */
static bool was_declared(const struct work *w, const struct reference *reference)
{
	const struct provider *provider = providers_find(&w->providers, reference->ns);

	for (size_t i = 0; provider && i < provider->lock.n_uses; i++) {
		const struct lock_use *use = &provider->lock.uses[i];

		for (size_t k = 0; *use->file != '<' && k < use->n_reads; k++)
			if (strcmp(use->reads[k], reference->state) == 0)
				return true;
	}
	return false;
}

/* Another program may declare a shared table. Nothing is known of other files until the link.
 */
static bool is_gone(const struct work *w, const struct reference *reference)
{
	const char **own = must_new(w->arena, const char *, w->n_items + 1);

	for (size_t i = 0; i < w->n_items; i++)
		own[i] = w->items[i].prepared.file;
	own[w->n_items] = w->main_file;
	return !reference->table->shared && was_declared(w, reference) &&
	       !references_source(w->project->root, reference->ns, reference->target, own,
				  w->n_items + 1, w->arena);
}

void tables_check_references(struct work *w, const struct expansion *e)
{
	const struct reference *open;
	size_t n = references_open(e->declared, e->n_declared, w->arena, &open);

	for (const struct reference *one = open; one < open + n; one++) {
		const char *note = "declare it again, or remove the reference";

		if (one->renamed)
			note = must_printf(w->arena, "it is called '%s' now", one->renamed);
		else if (!is_gone(w, one))
			continue;
		w->err = -EINVAL;
		provision_say(e,
			      &(struct macro_diagnostic){
				      .attribute = (uint32_t)one->declared + 1,
				      .ns = one->ns,
				      .member = one->member,
				      .macro = "ref",
				      .text = must_printf(
					      w->arena,
					      "the program no longer declares table '%s'",
					      one->target),
				      .n_notes = 1,
				      .notes = &note },
			      w->diag);
	}
}

/* Whether a table of E has the state ID, or is renamed from the table that has it. */
static bool is_claimed(const struct work *w, const struct expansion *e, const char *id)
{
	for (size_t i = 0; i < e->n_declared; i++) {
		const struct table_table *table = references_table(&e->declared[i], w->arena);

		if (table &&
		    (!strcmp(id, references_state(table->store, table->name, w->arena)) ||
		     !strcmp(id + strlen("table "), former_path(table)) ||
		     !strcmp(id,
			     references_state(table->store, former_name(table), w->arena))))
			return true;
	}
	return false;
}

static bool has_column(const struct table_table *table, const char *name)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (strcmp(table->columns[i].name, name) == 0 ||
		    strcmp(table->columns[i].renamed_from, name) == 0)
			return true;
	return false;
}

/* Whether TABLE and the table of USE share more than half of the columns of each. */
static bool is_similar(const struct lock *lock, const struct lock_use *use,
		       const struct table_table *table)
{
	size_t n_old = 0, n_shared = 0;

	for (const struct lock_kept *it = lock->kept; it < lock->kept + lock->n_kept; it++) {
		const char *column = text_after(it->key, "column ");

		if (!column || strcmp(it->file, use->file) != 0 ||
		    strcmp(it->declaration, use->declaration) != 0)
			continue;
		n_old++;
		n_shared += has_column(table, column);
	}
	return 2 * n_shared > n_old && 2 * n_shared > table->n_columns;
}

/*
 * A table that ITEM's file had, that exists, and that is not declared there any more. It has
 * the name of the new TABLE, or else similar columns.
 */
static const char *table_left(const struct work *w, const struct expansion *e,
			      const struct item *item, const char *ns,
			      const struct table_table *table)
{
	const struct provider *provider = providers_find(&w->providers, ns);
	const char *similar = NULL;

	for (size_t i = 0; provider && i < provider->lock.n_uses; i++) {
		const struct lock_use *use = &provider->lock.uses[i];

		for (size_t k = 0;
		     !strcmp(use->file, item->prepared.file) && k < use->n_reads; k++) {
			const char *path = text_after(use->reads[k], "table ");

			if (!path || !strchr(path, '/') ||
			    !references_exists(session_catalogs(w->session), ns,
					       use->reads[k]) ||
			    is_claimed(w, e, use->reads[k]))
				continue;
			if (strcmp(strchr(path, '/') + 1, table->name) == 0)
				return path;
			if (!similar && is_similar(&provider->lock, use, table))
				similar = path;
		}
	}
	return similar;
}

/* Says so if the new TABLE is to come from one that is not there. A new node has none. */
static bool note_no_source(struct work *w, const struct table_table *table, const char *ns)
{
	const struct macro_macros *all = session_catalogs(w->session);
	struct guess guess = { .word = former_path(table) };

	if (!all || !*guess.word ||
	    references_exists(all, ns, must_printf(w->arena, "table %s", guess.word)))
		return false;
	for (size_t i = 0; i < all->n_catalogs; i++)
		for (size_t k = 0; k < all->catalogs[i].n_states; k++) {
			const char *id = all->catalogs[i].states[k].id;

			if (starts_with(id, "table ") && references_exists(all, ns, id))
				guess_try(&guess, id + strlen("table "));
		}
	diag_say(w->diag, SEVERITY_NOTE, NULL, NULL,
		 "there is no table %s to move, so %s starts empty%s", guess.word,
		 table->name,
		 guess.best ? must_printf(w->arena, "; did you mean %s?", guess.best) : "");
	return true;
}

void tables_note_replaced(struct work *w, const struct expansion *e)
{
	for (const struct item *item = w->items; item < w->items + w->n_items; item++) {
		const struct macro_declared *declared = item->answer.code.declared;

		for (size_t i = 0; item->is_new && i < item->answer.code.n_declared; i++) {
			const struct table_table *table =
				references_table(&declared[i], w->arena);
			const char *left, *name, *store;

			if (!table ||
			    references_exists(session_catalogs(w->session), declared[i].ns,
					      references_state(table->store, table->name,
							       w->arena)) ||
			    note_no_source(w, table, declared[i].ns))
				continue;
			left = table_left(w, e, item, declared[i].ns, table);
			if (!left)
				continue;
			name = strchr(left, '/') + 1;
			store = must_printf(w->arena, "%.*s", (int)(name - 1 - left), left);
			if (strcmp(store, table->store) != 0 && !table->shared &&
			    strcmp(declared[i].ns, "db") == 0)
				diag_say(
					w->diag, SEVERITY_NOTE, NULL, NULL,
					"table %s is new in the store %s; the rows of the store %s stay behind; "
					"for a renamed program, run `cell db rename %s %s`; for this table alone, "
					"write [[db::renamed(from = \"%s\")]] at the struct",
					table->name, table->store, store, store, table->store,
					left);
			else if (strcmp(store, table->store) != 0)
				diag_say(
					w->diag, SEVERITY_NOTE, NULL, NULL,
					"table %s is new in the store %s; the rows of the store %s stay behind; "
					"to move them, write [[%s::renamed(from = \"%s\")]] at the struct",
					table->name, table->store, store, declared[i].ns,
					left);
			else
				diag_say(
					w->diag, SEVERITY_NOTE, NULL, NULL,
					"table %s is new, and the rows of %s stay behind; for a "
					"rename, write [[%s::renamed(from = \"%s\")]] at the struct",
					table->name, name, declared[i].ns, name);
		}
	}
}
