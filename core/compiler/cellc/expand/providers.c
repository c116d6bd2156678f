#include "providers.h"

#include "../util/fs.h"
#include "../lock/key.h"
#include "../util/writer.h"
#include "folder.h"
#include "request.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/implied.h>
#include <cell/internal/text.h>
#include <string.h>
#include <unistd.h>

/* The largest lock file. */
#define LOCK_MAX (16 * 1024 * 1024)

struct provider *providers_find(const struct providers *provider, const char *ns)
{
	for (size_t i = 0; i < provider->n; i++)
		if (strcmp(provider->list[i].ns, ns) == 0)
			return &provider->list[i];
	return NULL;
}

static struct provider *add(struct providers *providers, const char *ns,
			    const struct project *project, struct cell_arena *arena)
{
	struct provider *made = must_add(arena, providers->list, providers->n);

	made->ns = ns;
	made->lock = (struct lock){ .ns = ns, .catalog = "" };
	made->lock_name = must_printf(arena, ".cell/%s" LOCK_SUFFIX, ns);
	made->lock_path = must_printf(arena, "%s/%s" LOCK_SUFFIX, project->folder, ns);
	made->trouble = "";
	made->program = "";
	made->state_path = must_printf(arena, "%s/state/programs/%s", project->folder, ns);
	return made;
}

/*
 * Read and parse the lock: the lines that ABOUT selects, or all if it is NULL. A missing
 * lock is no error.
 */
static int read_lock(struct provider *provider, const struct lock_about *about,
		     struct cell_arena *arena, struct cell_error *err)
{
	char *text = NULL;
	size_t len = 0;
	int r = fs_read_text(provider->lock_path, LOCK_MAX, arena, &text, &len, err);

	provider->lock_old = NULL;
	provider->lock = (struct lock){ .ns = provider->ns, .catalog = "" };
	if (r == -ENOENT)
		return 0;
	if (r == 0)
		r = lock_parse_about(&provider->lock, provider->ns, about, text, len,
				     provider->lock_name, arena, err);
	if (r == 0)
		provider->lock_old = text;
	return r;
}

/* DIAG may be NULL. */
static int read_locks(struct providers *providers, const struct project *project,
		      const struct lock_about *about, struct cell_arena *arena,
		      struct diag *diag)
{
	struct cell_error err = { .code = 0 };
	const char **names;
	size_t n;
	int result = 0;

	if (fs_list(project->folder, LOCK_SUFFIX, arena, &names, &n, &err) < 0) {
		if (diag)
			diag_say(diag, SEVERITY_ERROR, NULL, NULL, "%s", err.text);
		return -EINVAL;
	}
	for (size_t i = 0; i < n; i++) {
		char *ns = must(cell_arena_strndup(arena, names[i],
						   strlen(names[i]) - strlen(LOCK_SUFFIX)));
		struct provider *made;

		if (!lock_namespace_is_valid(ns))
			continue;
		made = add(providers, ns, project, arena);
		if (read_lock(made, about, arena, &err) < 0 ||
		    (project->locked && made->lock.conflict &&
		     folder_refuse_conflict(made->lock_name, made->lock.conflict, &err) <
			     0)) {
			if (diag)
				diag_say(diag, SEVERITY_ERROR, NULL, ns, "%s", err.text);
			result = -EINVAL;
		}
	}
	return result;
}

int providers_load_locks(struct providers *ret, const struct project *project,
			 const struct lock_about *about, struct cell_arena *arena)
{
	*ret = (struct providers){ .n = 0 };
	return read_locks(ret, project, about, arena, NULL);
}

static void from_lock(struct provider *provider)
{
	provider->cell = provider->lock.cell;
	provider->key = provider->lock.key;
	provider->digest = provider->lock.catalog;
	provider->macros = provider->lock.macros;
	provider->n_macros = provider->lock.n_macros;
}

/*
 * Take the signatures from the lock if the catalogue is unchanged, else from the macro
 * cell.
 */
static int take_macros(struct provider *provider, struct session *session,
		       struct cell_arena *arena, struct cell_error *err)
{
	const struct macro_macro_info *info = NULL;
	struct macro_macro_description *macros = NULL;
	size_t n = 0;
	int r;

	if (provider->lock.n_macros > 0 && !provider->lock.is_mixed &&
	    strcmp(provider->lock.catalog, provider->digest) == 0) {
		provider->macros = provider->lock.macros;
		provider->n_macros = provider->lock.n_macros;
		return 0;
	}
	r = session_macros(session, &info, err);
	for (size_t i = 0; r == 0 && i < info->n_macros; i++)
		if (strcmp(info->macros[i].ns, provider->ns) == 0)
			*must_add(arena, macros, n) = info->macros[i];
	provider->macros = macros;
	provider->n_macros = n;
	return r;
}

static const struct macro_macro_description *macro_find(
	const struct macro_macro_description *macros, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(macros[i].name, name) == 0)
			return &macros[i];
	return NULL;
}

static const struct macro_argument *argument_find(const struct macro_macro_description *macro, const char *name)
{
	for (size_t i = 0; i < macro->n_arguments; i++)
		if (strcmp(macro->arguments[i].name, name) == 0)
			return &macro->arguments[i];
	return NULL;
}

static bool keeps_choices(const struct macro_argument *now, const struct macro_argument *then)
{
	for (size_t i = 0; i < then->n_choices; i++)
		if (!strings_have(now->choices, now->n_choices, then->choices[i]))
			return false;
	return then->n_choices > 0;
}

/*
 * NOW without the arguments and choices that THEN lacks, and that change nothing unless they
 * are named.
 */
static struct macro_macro_description without_new_options(
	const struct macro_macro_description *now, const struct macro_macro_description *then,
	struct cell_arena *arena)
{
	struct macro_argument *kept =
		must_new(arena, struct macro_argument, now->n_arguments);
	struct macro_macro_description rest = *now;

	rest.arguments = kept;
	rest.n_arguments = 0;
	for (size_t i = 0; i < now->n_arguments; i++) {
		struct macro_argument it = now->arguments[i];
		const struct macro_argument *locked = argument_find(then, it.name);

		if (locked && !it.positional && keeps_choices(&it, locked)) {
			it.choices = locked->choices;
			it.n_choices = locked->n_choices;
		}
		if (it.positional || it.required || *it.fallback || locked)
			kept[rest.n_arguments++] = it;
	}
	return rest;
}

/*
 * Whether PROVIDER still has every signature of its lock, perhaps for more places or with
 * more options. Its answers are asked for again and compared, as those of any other build.
 */
static bool has_grown(const struct provider *provider, struct cell_arena *arena)
{
	const struct lock *lock = &provider->lock;

	if (!lock->n_macros || lock->is_mixed || !*provider->program ||
	    strcmp(lock->catalog, provider->digest) == 0)
		return false;
	for (size_t i = 0; i < lock->n_macros; i++) {
		struct macro_macro_description then = lock->macros[i], rest;
		const struct macro_macro_description *now =
			macro_find(provider->macros, provider->n_macros, then.name);

		if (!now)
			return false;
		then.places |= now->places;
		rest = without_new_options(now, &then, arena);
		if (strcmp(lock_macro_text(&then, arena), lock_macro_text(&rest, arena)) != 0)
			return false;
	}
	return true;
}

static bool takes_value(const struct macro_macro_description *macro, const struct macro_value *value)
{
	const struct macro_argument *argument = argument_find(macro, value->name);

	if (!argument)
		return false;
	if (value->kind != MACRO_VALUE_KIND_STRING && value->kind != MACRO_VALUE_KIND_IDENTIFIER)
		return true;
	return !argument->n_choices || strings_have(argument->choices, argument->n_choices, value->text);
}

void provider_use_macro(struct provider *provider, const struct macro_attribute *attribute,
			enum macro_place place)
{
	const struct macro_macro_description *locked =
		macro_find(provider->lock.macros, provider->lock.n_macros, attribute->name);

	provider->outgrows_lock |= !locked || !(locked->places >> place & 1);
	for (size_t i = 0; locked && i < attribute->n_values; i++) {
		const struct macro_value *value = &attribute->values[i];

		provider->outgrows_lock |=
			!value->parent && *value->name && !takes_value(locked, value);
	}
}

static bool is_in(const struct scan *scan, const char *ns)
{
	for (size_t i = 0; i < scan->n_attributes; i++)
		if (strcmp(scan->attributes[i].ns, ns) == 0 ||
		    (strcmp(ns, "cell") == 0 &&
		     macro_implies(scan->attributes[i].ns, scan->attributes[i].name, NULL)))
			return true;
	return false;
}

static int take_catalog(struct providers *providers, const char *ns,
			const struct macro_catalog *catalog, const struct project *project,
			struct session *session, const struct scan *scan,
			struct cell_arena *arena, struct cell_error *err)
{
	struct provider *made = providers_find(providers, ns);
	int r;

	if (!made)
		made = add(providers, ns, project, arena);
	if (*catalog->trouble || catalog->n_digest != 32) {
		/* If two cells announce NS, starting one does not help. */
		made->is_stopped = !made->silent && is_in(scan, ns) &&
				   session_is_stopped(session, catalog->cell);
		made->silent = catalog->cell;
		made->start_trouble = session_start_trouble(session, catalog->cell);
		made->trouble =
			*catalog->trouble ? catalog->trouble : "its catalogue has no digest";
		return 0;
	}
	if (made->catalog)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "cells '%s' and '%s' both provide the namespace '%s'",
				 made->catalog->cell, catalog->cell, ns);
	made->catalog = catalog;
	made->cell = catalog->cell;
	made->key = *catalog->key ? catalog->key : "local";
	made->digest = hex_of(arena, catalog->digest, catalog->n_digest);
	made->macros = NULL;
	made->n_macros = 0;
	made->program = hex_of(arena, catalog->program, catalog->n_program);
	if (!is_in(scan, ns))
		return 0;
	made->provenance = provenance_read(made->state_path, arena);
	r = take_macros(made, session, arena, err);
	made->has_grown = r == 0 && has_grown(made, arena);
	if (made->has_grown)
		made->digest = made->lock.catalog;
	return r;
}

/* The catalogues, once the providers of SCAN are started if the project wants that. */
static const struct macro_macros *catalogs_get(struct session *session,
					       const struct project *project,
					       const struct scan *scan)
{
	const struct macro_macros *macros = session_catalogs(session);
	bool is_other = false;

	for (size_t i = 0; project->start && macros && i < macros->n_catalogs; i++) {
		const struct macro_catalog *catalog = &macros->catalogs[i];

		for (size_t k = 0; *catalog->trouble && k < catalog->n_namespaces; k++)
			if (is_in(scan, catalog->namespaces[k]) &&
			    !request_is_off(project, catalog->namespaces[k]))
				is_other |= session_start(session, catalog->cell);
	}
	if (is_other)
		session_forget(session);
	return session_catalogs(session);
}

/* Whether asking for the state ID would start a shipped cell that has the program's name. */
static bool starts_shipped_cell(struct session *session, const struct project *project,
				const char *id)
{
	const char *cell = text_after(id, "schema ");

	return cell && !project->offline && strcmp(cell, project->program) == 0 &&
	       facts_give_way(facts_shipped(cell)) && !session_is_namesake(session, cell);
}

/* Name the locks' states to the macro cell: it may have restarted and forgotten them. */
static void states_announce(const struct providers *providers, const struct project *project,
			    const struct scan *scan, struct cell_arena *arena)
{
	const char **ids = NULL;
	size_t n = 0;

	for (size_t i = 0; i < providers->n; i++)
		for (size_t k = 0; is_in(scan, providers->list[i].ns) &&
				   k < providers->list[i].lock.n_states;
		     k++) {
			const char *id = providers->list[i].lock.states[k].id;

			if (!starts_shipped_cell(providers->session, project, id))
				*must_add(arena, ids, n) = id;
		}
	session_set_states(providers->session, ids, n);
}

int providers_load(struct providers *ret, const struct project *project,
		   const struct lock_about *about, struct session *session,
		   const struct scan *scan, struct cell_arena *arena, struct diag *diag)
{
	struct providers providers = { .session = session };
	struct cell_error err = { .code = 0 };
	int r = read_locks(&providers, project, about, arena, diag);
	const struct macro_macros *macros;

	states_announce(&providers, project, scan, arena);
	macros = catalogs_get(session, project, scan);
	providers.is_complete = macros != NULL;
	for (size_t i = 0; i < providers.n; i++)
		from_lock(&providers.list[i]);
	for (size_t i = 0; r == 0 && macros && i < macros->n_catalogs; i++) {
		const struct macro_catalog *catalog = &macros->catalogs[i];

		for (size_t k = 0; r == 0 && k < catalog->n_namespaces; k++)
			if (lock_namespace_is_valid(catalog->namespaces[k]))
				r = take_catalog(&providers, catalog->namespaces[k], catalog,
						 project, session, scan, arena, &err);
		if (r < 0)
			diag_say(diag, SEVERITY_ERROR, NULL, NULL, "%s", err.text);
	}
	*ret = providers;
	return r < 0 ? -EINVAL : 0;
}

struct signatures providers_signatures(const struct providers *providers,
				       struct cell_arena *arena)
{
	const char **namespaces = NULL, **cells = NULL;
	struct macro_macro_description *macros = NULL;
	size_t n = 0, n_cells = 0, n_macros = 0;

	for (size_t i = 0; i < providers->n; i++) {
		if (!providers->list[i].cell)
			continue;
		*must_add(arena, namespaces, n) = providers->list[i].ns;
		*must_add(arena, cells, n_cells) = providers->list[i].cell;
		for (size_t k = 0; k < providers->list[i].n_macros; k++)
			*must_add(arena, macros, n_macros) = providers->list[i].macros[k];
	}
	return (struct signatures){ namespaces, cells, n, macros, n_macros, NULL };
}

void provider_update_lock(const struct provider *provider, struct lock *lock,
			  const char *main_file, const char *const *declarations,
			  size_t n_declarations, struct cell_arena *arena)
{
	if (provider->catalog && provider->is_used) {
		lock->cell = provider->cell;
		lock->key = provider->key;
		lock->catalog = provider->digest;
		lock->is_mixed = false;
	}
	if (provider->catalog && provider->is_used &&
	    (!provider->has_grown || provider->outgrows_lock)) {
		lock->n_macros = 0;
		lock->macros = NULL;
		for (size_t i = 0; i < provider->n_macros; i++)
			*must_add(arena, lock->macros, lock->n_macros) = provider->macros[i];
	}
	lock_keep_uses(lock, main_file, declarations, n_declarations);
	for (size_t i = 0; i < provider->n_kept; i++) {
		const struct provider_kept *kept = &provider->kept[i];

		if (kept->from.file)
			lock_forget(lock, kept->from.file, kept->from.declaration);
		lock_set_kept(lock, kept->file, kept->declaration, kept->kept, kept->n,
			      arena);
	}
	for (size_t i = 0; i < provider->n_states; i++)
		lock_set_state(lock, provider->states[i].id, provider->states[i].digest,
			       arena);
	for (size_t i = 0; i < provider->n_uses; i++)
		lock_set_use(lock, &provider->uses[i], arena);
	lock_trim_states(lock, arena);
}

int provider_trust(const struct project *project, const char *ns, const char *cell,
		   const char *key, struct cell_error *err)
{
	struct providers providers = { .n = 0 };
	struct provider *made;
	struct cell_arena arena;
	const char *text;
	int fd, r;

	if (!lock_namespace_is_valid(ns))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.60s' is not a valid namespace", ns);
	cell_arena_init(&arena, 0);
	fd = r = fs_lock(project->folder, err);
	if (fd >= 0) {
		made = add(&providers, ns, project, &arena);
		r = read_lock(made, NULL, &arena, err);
		if (r == 0) {
			/* The old provider's signatures no longer apply. */
			if (!made->lock.cell || strcmp(made->lock.cell, cell) != 0)
				made->lock.n_macros = 0;
			if (strlen(made->lock.catalog) != 64)
				made->lock.catalog = key_hash("", 0, &arena);
			made->lock.cell = cell;
			made->lock.key = key;
			text = lock_text(&made->lock, &arena);
			r = fs_write(made->lock_path, text, strlen(text), err);
		}
		(void)close(fd);
	}
	cell_arena_deinit(&arena);
	return r;
}
