#include "unit_cache.h"

#include "../expand/accept.h"
#include "../expand/folder.h"
#include "../util/fs.h"
#include "../lock/key.h"
#include "../expand/providers.h"
#include "../expand/session.h"
#include "../util/writer.h"

#include <cell/internal/trust.h>
#include <sodium/core.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The largest manifest that is hashed. */
#define MANIFEST_MAX (1024 * 1024)

/* ---- the key ---- */

int project_for_command(struct project *ret, const struct command_line *line,
			const char *path, struct cell_arena *arena, struct cell_error *err)
{
	int r = project_find(ret, path, line->features, arena, err);

	if (r < 0)
		return r;
	ret->locked |= line->locked;
	ret->offline |= line->offline;
	ret->strict |= line->strict || line->locked;
	ret->fresh = line->fresh;
	ret->start = line->start;
	ret->fix = line->fix && !ret->locked;
	return 0;
}

void unit_cache_init(struct unit_cache *ret, const struct command_line *line,
		     const struct compiler *compiler, const struct command_input *source,
		     const struct preprocessed *text, const char *home,
		     struct cell_arena *arena, struct diag *diag)
{
	static const struct cache_limits limits = { .entries = UNIT_CACHE_ENTRIES_MAX,
						    .bytes = UNIT_CACHE_BYTES_MAX,
						    .entry = UNIT_CACHE_ENTRY_MAX };
	struct build_stamp build = build_stamp_find(arena);
	struct unit_key of = {
		.build = build.id,
		.build_len = build.len,
		.path = source->path,
		.text = text->text,
		.len = text->len,
		.is_plain = text->is_plain,
		.line = line,
		.compiler = compiler,
		.libclang = getenv("CELLC_LIBCLANG"),
	};
	uint8_t hash[UNIT_HASH_SIZE];
	char *cwd, *manifest = NULL;

	*ret = (struct unit_cache){
		.arena = arena, .diag = diag, .text = text->text, .len = text->len
	};
	if (project_for_command(&ret->project, line, source->path, arena, &ret->err) < 0)
		return;
	ret->has_project = true;
	/* --fix must edit the manifest, and a hit would skip that. */
	if (!home || ret->project.fix)
		return;
	cwd = getcwd(NULL, 0);
	if (!cwd)
		return;
	of.cwd = must_printf(arena, "%s", cwd);
	free(cwd);
	of.project = &ret->project;
	/* Expansion reports an unreadable manifest. */
	if (ret->project.manifest && fs_read(ret->project.manifest, MANIFEST_MAX, arena,
					     &manifest, &of.manifest_len, NULL) < 0)
		return;
	of.manifest = manifest;
	/* This selects the fastest hash, which matters for a megabyte of text. */
	if (sodium_init() < 0)
		return;
	unit_entry_key(hash, &of);
	cache_file_locate(&ret->file, home, "units", hash, &limits, arena);
}

/* ---- finding ---- */

/* Whether the files in .cell are unchanged. A miss restores deleted or edited ones. */
static bool files_hold(const struct unit_cache *cache, const struct unit_entry *entry)
{
	const struct project *project = &cache->project;
	struct pack pack;

	if ((project->is_old && project_is_tended(project)) ||
	    folder_read(&pack, project, cache->arena, NULL) < 0 || pack.conflict)
		return false;
	for (size_t i = 0; i < entry->basis.n_files; i++) {
		const struct expansion_file *file = &entry->basis.files[i];
		const char *text =
			accept_path(file->path)
				? folder_get(project, &pack, file->path, cache->arena)
				: NULL;

		if (!text ||
		    strcmp(key_hash(text, strlen(text), cache->arena), file->hash) != 0)
			return false;
	}
	return true;
}

/*
 * Name the locks' states to the macro cell, as providers_load() does: it may have
 * restarted.
 */
static void states_announce(const struct unit_cache *cache, const struct unit_entry *entry,
			    const struct providers *providers)
{
	const char **ids = NULL;
	size_t n = 0;

	for (size_t i = 0; i < entry->basis.n_namespaces; i++) {
		const struct provider *one =
			providers_find(providers, entry->basis.namespaces[i]);

		for (size_t k = 0; one && k < one->lock.n_states; k++)
			*must_add(cache->arena, ids, n) = one->lock.states[k].id;
	}
	session_set_states(cache->session, ids, n);
}

/* Select the lock lines about the entry's declarations. */
static struct lock_about about_of(const struct expansion_basis *basis,
				  struct cell_arena *arena)
{
	const char **files = must_new(arena, const char *, basis->n_declarations + 1);
	const char **names = must_new(arena, const char *, basis->n_declarations);

	for (size_t i = 0; i < basis->n_declarations; i++) {
		files[i] = basis->declarations[i].file;
		names[i] = basis->declarations[i].name;
	}
	files[basis->n_declarations] = basis->main_file;
	return lock_about(files, basis->n_declarations + 1, names, basis->n_declarations,
			  arena);
}

/* The user may have withdrawn a key since the entry was stored. */
static bool trust_holds(const struct unit_entry *entry, const struct macro_macros *catalogs)
{
	struct cell_error err;

	for (size_t i = 0; catalogs && i < catalogs->n_catalogs; i++) {
		const struct macro_catalog *one = &catalogs->catalogs[i];

		if (*one->key && unit_entry_uses(&entry->basis, one) &&
		    trust_check(one->key, &err) < 0)
			return false;
	}
	return true;
}

/* Check the files first: that is cheaper than asking the macro cell. */
static bool entry_is_valid(struct unit_cache *cache, const struct unit_entry *entry)
{
	const struct macro_macros *catalogs;
	uint8_t now[UNIT_HASH_SIZE];
	struct lock_about about;
	struct lock *locks;
	struct providers providers;

	if (!file_stamp_is_current(&entry->libclang))
		return false;
	for (size_t i = 0; i < entry->n_files; i++)
		if (!accept_path(entry->files[i].path))
			return false;
	if (!entry->basis.asks)
		return true;
	about = about_of(&entry->basis, cache->arena);
	if (!files_hold(cache, entry) ||
	    providers_load_locks(&providers, &cache->project, &about, cache->arena) < 0)
		return false;
	locks = must_new(cache->arena, struct lock, providers.n);
	for (size_t i = 0; i < providers.n; i++) {
		locks[i] = providers.list[i].lock;
		if (locks[i].conflict)
			return false;
	}
	if (!cache->session)
		cache->session = session_new(&cache->project);
	states_announce(cache, entry, &providers);
	catalogs = session_catalogs(cache->session);
	unit_entry_context(now, &entry->basis, locks, providers.n, catalogs,
			   session_trouble(cache->session), cache->project.root,
			   cache->arena);
	if (memcmp(now, entry->context, sizeof now) == 0 && trust_holds(entry, catalogs) &&
	    unit_entry_states_hold(&entry->basis, catalogs, cache->arena))
		return true;
	/* The expansion that follows may need other states. */
	session_forget(cache->session);
	return false;
}

bool unit_cache_lookup(struct unit_cache *cache)
{
	struct unit_entry entry;
	const uint8_t *bytes;
	size_t len;

	if (cache->project.fresh ||
	    !cache_file_read(&cache->file, cache->arena, &bytes, &len) ||
	    !unit_entry_decode(&entry, bytes, len, cache->text, cache->len, cache->arena) ||
	    !entry_is_valid(cache, &entry))
		return false;
	cache_file_touch(&cache->file);
	for (size_t i = 0; i < entry.n_messages; i++)
		diag_say(cache->diag, entry.messages[i].severity, &entry.messages[i].place,
			 entry.messages[i].ns, "%s", entry.messages[i].text);
	cache->entry = entry;
	cache->is_found = true;
	return true;
}

/* ---- storing ---- */

static void on_say(void *userdata, enum severity severity, const struct place *place,
		   const char *ns, const char *text)
{
	struct unit_cache *cache = userdata;
	struct unit_message *message =
		must_add(cache->arena, cache->messages, cache->n_messages);

	*message = (struct unit_message){ .severity = severity, .place = *place };
	message->text = must_printf(cache->arena, "%s", text);
	if (ns)
		message->ns = must_printf(cache->arena, "%s", ns);
	if (place->file)
		message->place.file = must_printf(cache->arena, "%s", place->file);
}

void unit_cache_capture(struct unit_cache *cache, bool yes)
{
	diag_listen(cache->diag, yes ? on_say : NULL, cache);
}

void unit_cache_store(const struct unit_cache *cache, const struct expansion *expansion,
		      struct session *session, const char *library, const char *text,
		      size_t text_len, const struct splice_copy *copies, size_t n_copies)
{
	struct unit_entry entry = {
		.basis = expansion->basis,
		.messages = cache->messages,
		.n_messages = cache->n_messages,
		.text = text,
		.text_len = text_len,
		.copies = copies,
		.n_copies = n_copies,
		.depends = expansion->depends,
		.n_depends = expansion->n_depends,
		.declared = expansion->declared,
		.sites = expansion->sites,
		.n_declared = expansion->n_declared,
		.files = expansion->files,
		.n_files = expansion->n_files,
	};
	const uint8_t *bytes;
	size_t len;

	if (!cache->file.folder || !library || expansion->is_degraded ||
	    expansion->has_file_arguments)
		return;
	entry.libclang = file_stamp_of(library);
	if (entry.basis.asks)
		unit_entry_context(entry.context, &entry.basis, entry.basis.locks,
				   entry.basis.n_locks, session_catalogs(session),
				   session_trouble(session), cache->project.root,
				   cache->arena);
	unit_entry_encode(&entry, cache->text, cache->len, cache->arena, &bytes, &len);
	cache_file_write(&cache->file, bytes, len);
}
