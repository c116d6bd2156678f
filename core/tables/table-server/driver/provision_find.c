/* Finds the table that a declaration means: by its name, a former one, or one that it got
 * later. */
#include "inside.h"

#include <cell/internal/table/moving.h>
#include <cell/internal/table/rules.h>

/* A cell speaks for itself. Compilers come through the macro cell. */
bool driver_provision_is_compiling(const struct driver_provision *p)
{
	return strcmp(cell_call_peer(p->call)->cell, "macro") == 0;
}

/* Whether TABLE has had this very version. */
static int has_had(struct driver_provision *p, const struct table_table *table, bool *ret)
{
	const struct driver_filter filter = { .store = table->store,
					      .name = table->name,
					      .version = p->after->version };
	struct driver_record *records;
	size_t n;
	int r = driver_list(p->session, &filter, &records, &n);

	*ret = n > 0;
	return r;
}

/* Make this table BEFORE, if it exists. */
static int before_take(struct driver_provision *p, const char *store, const char *name)
{
	struct driver_record record;
	int r = driver_current(p->session, store, name, &record);

	if (r)
		return r == CELL_NOT_FOUND ? 0 : r;
	p->is_adopted = record.is_adopted;
	p->expiry_waits = record.expiry_waits;
	return driver_view_of(p->call, &record, NULL, &p->stored)
		       ?: schema_new(&p->before, record.body.at, record.body.len,
				     cell_error_slot(p->call));
}

/* Whether the table NAME is declared together with this one. */
static bool is_together(const struct driver_provision *p, const char *name)
{
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(p->work, &n);

	for (size_t i = 0; i < n; i++)
		if (rename_is_declared(all[i], p->after->told->store, name,
				       cell_arena(p->call)))
			return true;
	return false;
}

/* Tables that a reference joins can only leave their store together. */
static int check_joined(struct driver_provision *p, const struct table_table *table)
{
	const struct driver_filter filter = { .store = table->store, .only_current = true };
	size_t n, n_together;
	const struct macro_declared *const *together =
		cell_provision_together(p->work, &n_together);
	struct driver_record *others;
	int r = driver_list(p->session, &filter, &others, &n);

	for (size_t i = 0; i < n; i++) {
		bool stays = rename_is_joined(table, others[i].table);

		for (size_t k = 0; stays && k < n_together; k++)
			stays = !rename_is_taken(together[k], others[i].table, p->after->told,
						 cell_arena(p->call));
		if (stays)
			return cell_refuse(p->call, CELL_FAILED_PRECONDITION,
					   RENAME_JOINED_TEXT, table->name, others[i].name);
	}
	return r;
}

static int other_store_take(struct driver_provision *p)
{
	struct table_table_ref source = { .version = p->after->version };
	const char *returned;
	int r;

	source.store =
		rename_split(former_path(p->after->told), cell_arena(p->call), &source.name);
	if (!source.store)
		return no_memory(cell_error_slot(p->call), "a name");
	/* The table has been here, and went back. A start does not undo that. */
	r = driver_name_now(p->session, &source, &returned);
	if (r || (returned && !driver_provision_is_compiling(p)))
		return r;
	r = before_take(p, source.store, source.name);
	if (r || !p->before)
		return r;
	return check_joined(p, p->before->told);
}

/* Fail if one of the tables of FILTER has moved away from PATH. */
static int check_moved(struct driver_provision *p, const char *path,
		       const struct driver_filter *filter)
{
	const struct table_table *declared = p->after->told;
	struct driver_record *records;
	size_t n;
	int r = driver_list(p->session, filter, &records, &n);

	for (size_t i = 0; !r && i < n; i++) {
		const struct driver_record *it = &records[i];
		struct lineage lineage;

		r = driver_lineage(p->session, it->store, it->name, &lineage);
		if (r || strcmp(it->store, declared->store) == 0 ||
		    !lineage_was_at(&lineage, path))
			continue;
		if (driver_provision_is_compiling(p) && lineage_was_moved(&lineage))
			return DRIVER_ELSEWHERE;
		return cell_refuse(p->call, CELL_FAILED_PRECONDITION,
				   lineage_was_moved(&lineage) ? MOVED_TEXT
							       : RENAME_GONE_TEXT,
				   declared->store, declared->name, it->store, it->name);
	}
	return r;
}

/* A table of another store may have had this declaration, or say that it comes from here. */
static int check_gone(struct driver_provision *p)
{
	const char *entry = cell_macro_printf(p->work, FORMER_PREFIX "%s/%s",
					      p->after->told->store, p->after->told->name);
	const struct driver_filter had = { .version = p->after->version };
	const struct driver_filter says = { .word = entry, .only_current = true };
	const char *path;

	if (!entry)
		return no_memory(cell_error_slot(p->call), "a name");
	path = entry + strlen(FORMER_PREFIX);
	return check_moved(p, path, &had) ?: check_moved(p, path, &says);
}

static int later_take(struct driver_provision *p)
{
	const struct table_table_ref ref = { .store = p->after->told->store,
					     .name = p->after->told->name,
					     .version = p->after->version };
	const char *later;
	int r = driver_name_now(p->session, &ref, &later);

	if (!r && !later)
		r = driver_renamed_from(p->session, ref.store, ref.name, &later);
	if (r)
		return r;
	if (!later)
		return check_gone(p);
	/* A program that declares that table, too, means a new one. */
	return is_together(p, later) ? 0 : before_take(p, ref.store, later);
}

/* A table changes its owner when it gets another store, and when it becomes shared. */
static int check_taker(struct driver_provision *p)
{
	const struct cell_peer *peer = cell_call_peer(p->call);
	const struct table_table *was = p->before->told, *is = p->after->told;

	if (driver_provision_is_compiling(p) || peer->is_owner ||
	    rules_are_restored_by(p->call) ||
	    (strcmp(was->store, is->store) == 0 && was->shared == is->shared))
		return 0;
	return rename_check_taker(was, peer->cell, p->session->driver->provider.ns,
				  cell_error_slot(p->call));
}

/* The former cell starts during a move. That changes nothing. */
static int moving_take(struct driver_provision *p)
{
	const struct table_table_ref ref = { .store = p->after->told->store,
					     .name = p->after->told->name,
					     .version = p->after->version };
	const struct driver_record *record;
	int r = driver_moving_find(p->session, &ref, &record);

	if (r || !record || driver_provision_is_compiling(p))
		return r;
	return before_take(p, record->store, record->name);
}

int driver_provision_find(struct driver_provision *p, bool *ret_is_known)
{
	const struct table_table *declared = p->after->told;
	const char *from = former_name(declared);
	int r;

	if (*from && is_together(p, from)) {
		r = driver_provision_refuse(p, "", "renamed", RENAME_STILL_TEXT, from);
		cell_macro_note(p->work, RENAME_STILL_NOTE);
		return r;
	}
	r = has_had(p, declared, ret_is_known);
	if (!r && !*ret_is_known)
		r = moving_take(p);
	if (r || p->before) {
		*ret_is_known = true;
		return r;
	}
	if (!*ret_is_known && *from)
		r = before_take(p, declared->store, from);
	if (!r && !*ret_is_known && *former_path(declared))
		r = other_store_take(p);
	if (!r && !p->before)
		r = before_take(p, declared->store, declared->name);
	if (!r && !p->before)
		r = later_take(p);
	if (r || !p->before)
		return r;
	return check_taker(p) ?: has_had(p, p->before->told, ret_is_known);
}
