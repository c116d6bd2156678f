#include "save.h"

#include "../util/diff.h"
#include "../util/fs.h"
#include "../lock/lock_change.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX (16 * 1024 * 1024)

static const char *copy_path(const struct save *save, const struct save_file *file,
			     struct cell_arena *arena)
{
	return must_printf(arena, "%s/" FOLDER_COPIES "%s", save->project->folder,
			   file->path);
}

/* Whether the source no longer has DECLARATION. If that is NULL, only FILE is looked for. */
static bool is_gone(const void *userdata, const char *file, const char *declaration)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct save *save = userdata;
	const char *name = declaration ? strchr(declaration, ':') : NULL;
	char path[PATH_MAX], *text;
	size_t len;

	if (*file == '<' || strlen(save->project->root) + strlen(file) + 2 > sizeof path)
		return false;
	(void)stpcpy(stpcpy(stpcpy(path, save->project->root), "/"), file);
	if (access(path, F_OK) < 0)
		return errno == ENOENT;
	/* Another unit may see more of a header than this one, but not what it never names.
	 */
	return name && strings_have(save->about->files, save->about->n_files, file) &&
	       fs_read(path, FILE_MAX, &arena, &text, &len, NULL) == 0 &&
	       !memmem(text, len, name + 1, strcspn(name + 1, "."));
}

/* OLD with the changes of this unit. */
static struct lock change(const struct save *save, const struct provider *provider,
			  const struct lock *old, struct cell_arena *arena)
{
	struct lock lock = lock_copy(old, arena);

	/* Only where the cells could be asked again: make may not have generated a file yet.
	 */
	if (project_is_tended(save->project) && save->providers->is_complete)
		lock_drop_uses(&lock, is_gone, save, arena);
	provider_update_lock(provider, &lock, save->main_file, save->declarations,
			     save->n_declarations, arena);
	return lock;
}

/* ---- locked ---- */

/* Show at most this many lines of the diff. */
#define SHOWN_MAX 40

struct difference {
	const char **sentences;
	size_t n;
	struct strbuf locks; /* their names */
	struct strbuf text;  /* a diff of the generated code */
};

/* Several locks may report the same change. Keep the most detailed sentence. */
static void add_sentence(struct difference *all, const char *sentence,
			 struct cell_arena *arena)
{
	for (size_t i = 0; i < all->n; i++) {
		const char **old = &all->sentences[i];

		if (strncmp(*old, sentence, strlen(sentence)) == 0)
			return;
		if (strncmp(*old, sentence, strlen(*old)) == 0) {
			*old = sentence;
			return;
		}
	}
	*must_add(arena, all->sentences, all->n) = sentence;
}

static void compare_lock(const struct save *save, const struct provider *provider,
			 struct difference *all, struct cell_arena *arena)
{
	struct lock lock = change(save, provider, &provider->lock, arena);
	const char **sentences;
	size_t n;

	lock_change_say(&provider->lock, &lock, arena, &sentences, &n);
	if (n == 0)
		return;
	strbuf_put(&all->locks, "%s%s", all->locks.len ? " and " : "", provider->lock_name);
	for (size_t i = 0; i < n; i++)
		add_sentence(all, sentences[i], arena);
}

/* Show diffs of pieces only: a plan file is mostly hashes. */
static void compare_file(const struct save *save, const struct save_file *file,
			 struct difference *all, struct cell_arena *arena)
{
	const char *old = folder_get(save->project, save->pack, file->path, arena);
	const char *dot = strrchr(file->path, '.');

	if (old && strcmp(old, file->text) == 0)
		return;
	if (!old && !file->old_path) {
		/* If the answer itself is new, that has been reported. */
		if (all->n == 0)
			add_sentence(all, must_printf(arena, ".cell has no %s", file->path),
				     arena);
		return;
	}
	if (!old)
		old = folder_get(save->project, save->pack, file->old_path, arena);
	if (dot && strcmp(dot, ".plan") == 0)
		return;
	if (!old || strcmp(old, file->text) != 0)
		strbuf_put(&all->text, "%s",
			   diff_unified(file->path, old, file->text, arena));
}

/* The first MAX lines of TEXT; *RET_LEFT is how many are left out. */
static const char *lines_first(const char *text, size_t max, size_t *ret_left,
			       struct cell_arena *arena)
{
	const char *end = text;
	size_t n = 0;

	for (*ret_left = 0; *end && n < max; n++)
		end += strcspn(end, "\n") + 1;
	for (const char *c = end; *c; c++)
		*ret_left += *c == '\n';
	return must_printf(arena, "%.*s", (int)(end - text), text);
}

static void say_difference(const struct save *save, const struct difference *all,
			   struct cell_arena *arena, struct diag *diag)
{
	size_t left;
	const char *text = lines_first(all->text.text, SHOWN_MAX, &left, arena);

	diag_say(diag, SEVERITY_ERROR, NULL, NULL,
		 "%s would change, and --locked forbids that",
		 all->locks.len ? all->locks.text : ".cell");
	for (size_t i = 0; i < all->n; i++)
		diag_say(diag, SEVERITY_NOTE, NULL, NULL, "%s", all->sentences[i]);
	if (*text && left)
		diag_say(diag, SEVERITY_NOTE, NULL, NULL,
			 "the generated code changes too:\n%s(%zu lines more)", text, left);
	else if (*text)
		diag_say(diag, SEVERITY_NOTE, NULL, NULL,
			 "the generated code changes too:\n%s", text);
	diag_say(diag, SEVERITY_NOTE, NULL, NULL,
		 "if that is right: cell fetch %s, and commit .cell", save->source);
}

static int compare(const struct save *save, struct cell_arena *arena, struct diag *diag)
{
	struct difference all = { .locks = writer_new(arena), .text = writer_new(arena) };

	for (size_t i = 0; i < save->providers->n; i++)
		if (save->providers->list[i].is_used)
			compare_lock(save, &save->providers->list[i], &all, arena);
	for (size_t i = 0; i < save->n_files; i++)
		compare_file(save, &save->files[i], &all, arena);
	if (all.n == 0 && all.text.len == 0)
		return 0;
	say_difference(save, &all, arena, diag);
	return -EINVAL;
}

/* ---- writing ---- */

static bool has_use(const struct lock *lock, const struct lock_use *use)
{
	for (size_t i = 0; i < lock->n_uses; i++)
		if (strcmp(lock->uses[i].key, use->key) == 0 &&
		    strcmp(lock->uses[i].declaration, use->declaration) == 0)
			return true;
	return false;
}

/* Add the keys of the uses that OLD has and NEW has not to *KEYS. */
static void stale_keys(const struct lock *old, const struct lock *new, const char ***keys,
		       size_t *n, struct cell_arena *arena)
{
	for (size_t i = 0; i < old->n_uses; i++)
		if (!has_use(new, &old->uses[i]))
			*must_add(arena, *keys, *n) = old->uses[i].key;
}

/* Record which build gave the answers, and forget the N keys in OLD. */
static int write_provenance(const struct provider *provider, const char *const *old, size_t n,
			    struct cell_error *err)
{
	if (provider->n_confirmed == 0)
		return 0;
	return provenance_write(provider->state_path, provider->program, provider->confirmed,
				provider->n_confirmed, old, n, err);
}

/* Whether the file that OLD was read from need not be written for NEW. */
static bool is_same(const struct save *save, const struct lock *old, const struct lock *new,
		    struct cell_arena *arena)
{
	return !(project_is_tended(save->project) && (old->is_old || old->conflict)) &&
	       old->n_others ==
		       new->n_others &&strcmp(lock_own_text(old, arena),
					      lock_own_text(new, arena)) == 0;
}

/* Read the lock again: another process may have changed it. */
static int write_lock(const struct save *save, const struct provider *provider,
		      struct cell_arena *arena, struct cell_error *err)
{
	struct lock old = { .ns = provider->ns, .catalog = "" }, lock;
	const char *text, **stale = NULL;
	char *current = NULL;
	size_t len = 0, n_stale = 0;
	int r = fs_read_text(provider->lock_path, FILE_MAX, arena, &current, &len, err);

	if (r == 0)
		r = lock_parse_about(&old, provider->ns, save->about, current, len,
				     provider->lock_name, arena, err);
	if (r < 0 && r != -ENOENT)
		return r;
	if (!current && !provider->is_used)
		return 0;
	lock = change(save, provider, &old, arena);
	if (current && is_same(save, &old, &lock, arena))
		return write_provenance(provider, NULL, 0, err);
	text = lock_text(&lock, arena);
	/*
	 * If lines were only added, other objects are still current. Keep the mtime, for
	 * make.
	 */
	if (current && lock_only_grows(&old, &lock, arena))
		r = fs_write_same_mtime(provider->lock_path, text, strlen(text), err);
	else
		r = fs_write(provider->lock_path, text, strlen(text), err);
	if (r < 0)
		return r;
	stale_keys(&old, &lock, &stale, &n_stale, arena);
	return write_provenance(provider, stale, n_stale, err);
}

static bool has_file(const struct save *save, const struct pack *pack, const char *path,
		     const char *text, struct cell_arena *arena)
{
	const char *old = folder_get(save->project, pack, path, arena);

	return old && strcmp(old, text) == 0;
}

/* The pack has the new files before a lock names them, and the old ones until none does. */
static int write_all(const struct save *save, struct cell_arena *arena,
		     struct cell_error *err)
{
	const struct project *project = save->project;
	struct pack_uses before = { 0 }, after = { 0 };
	bool has_news = false;
	struct pack pack;
	int r = folder_read(&pack, project, arena, err);

	if (r == 0)
		r = folder_uses(&before, project, arena, err);
	for (size_t i = 0; i < save->providers->n; i++) {
		const struct provider *provider = &save->providers->list[i];
		struct lock own = { .uses = provider->uses, .n_uses = provider->n_uses };

		pack_uses_add(&before, lock_text(&own, arena), arena);
	}
	for (size_t i = 0; i < save->n_files && r == 0; i++) {
		const struct save_file *file = &save->files[i];

		if (file->is_committed &&
		    !has_file(save, &pack, file->path, file->text, arena)) {
			pack_put(&pack, file->path, file->text, &before, arena);
			has_news = true;
		}
		r = fs_write(copy_path(save, file, arena), file->text, strlen(file->text),
			     err);
	}
	if (r == 0 && (has_news || pack.conflict))
		r = folder_write(project, &pack, &before, arena, err);
	for (size_t i = 0; i < save->providers->n && r == 0; i++)
		r = write_lock(save, &save->providers->list[i], arena, err);
	if (r == 0)
		r = folder_uses(&after, project, arena, err);
	if (r == 0 && !pack_uses_cover(&after, &pack))
		r = folder_write(project, &pack, &after, arena, err);
	return r;
}

/* Whether .cell is already up to date, as it is for most compilations. */
static bool is_settled(const struct save *save, struct cell_arena *arena)
{
	for (const struct save_file *it = save->files; it < save->files + save->n_files; it++)
		if ((it->is_committed &&
		     !has_file(save, save->pack, it->path, it->text, arena)) ||
		    (project_is_tended(save->project) &&
		     !has_file(save, save->pack,
			       must_printf(arena, FOLDER_COPIES "%s", it->path), it->text,
			       arena)))
			return false;
	for (size_t i = 0; i < save->providers->n; i++) {
		const struct provider *provider = &save->providers->list[i];
		struct lock lock;

		if (!provider->is_used && !provider->lock_old)
			continue;
		lock = change(save, provider, &provider->lock, arena);
		if (!provider->lock_old || !is_same(save, &provider->lock, &lock, arena))
			return false;
		for (size_t k = 0; k < provider->n_confirmed; k++)
			if (!provenance_has(&provider->provenance, provider->program,
					    provider->confirmed[k]))
				return false;
	}
	return !save->pack->conflict;
}

/* NULL if PATH cannot be read. */
static const char *text_of(const char *path, struct cell_arena *arena)
{
	char *text;
	size_t len;

	return fs_read(path, SIZE_MAX / 2, arena, &text, &len, NULL) == 0 ? text : NULL;
}

static bool is_same_file(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) == 0 : a == b;
}

static void trace_add(struct save_trace *trace, const char *path, struct cell_arena *arena)
{
	*must_add(arena, trace->files, trace->n) =
		(struct save_traced){ .path = path, .before = text_of(path, arena) };
}

static int write_traced(const struct save *save, struct cell_arena *arena,
			struct cell_error *err)
{
	struct save_trace *trace = save->trace;
	int r;

	trace_add(trace, must_printf(arena, "%s/" PACK_NAME, save->project->folder), arena);
	for (size_t i = 0; i < save->providers->n; i++)
		trace_add(trace, save->providers->list[i].lock_path, arena);
	r = write_all(save, arena, err);
	for (size_t i = 0; i < trace->n; i++)
		trace->files[i].after = text_of(trace->files[i].path, arena);
	return r;
}

int save_all(const struct save *save, struct cell_arena *arena, struct diag *diag)
{
	struct cell_error err = { .code = 0 };
	int fd, r;

	if (save->project->looks_only)
		return 0;
	if (save->project->locked)
		return compare(save, arena, diag);
	if (is_settled(save, arena))
		return 0;
	fd = r = fs_lock(save->project->folder, &err);
	if (fd >= 0) {
		r = write_traced(save, arena, &err);
		(void)close(fd);
	}
	if (r < 0)
		diag_say(diag, SEVERITY_ERROR, NULL, NULL, "%s", err.text);
	return r < 0 ? -EINVAL : 0;
}

/* ---- undoing ---- */

/* Add to LOCK what OLD keeps about DECLARATION in FILE. */
static void kept_restore(struct lock *lock, const struct lock *old, const char *file,
			 const char *declaration, struct cell_arena *arena)
{
	lock_forget(lock, file, declaration);
	for (const struct lock_kept *it = old->kept; it < old->kept + old->n_kept; it++)
		if (strcmp(it->file, file) == 0 && strcmp(it->declaration, declaration) == 0)
			*must_add(arena, lock->kept, lock->n_kept) = *it;
}

/* Whether OLD has just the lines that a declaration keeps NOW. */
static bool is_kept_already(const struct lock *old, const struct provider_kept *now)
{
	size_t n_old = 0, n_same = 0;

	for (const struct lock_kept *it = old->kept; it < old->kept + old->n_kept; it++) {
		if (strcmp(it->file, now->file) != 0 ||
		    strcmp(it->declaration, now->declaration) != 0)
			continue;
		n_old++;
		for (size_t i = 0; i < now->n; i++)
			n_same += strcmp(it->key, now->kept[i].key) == 0 &&
				  strcmp(it->value, now->kept[i].value) == 0;
	}
	return n_old == now->n && n_same == now->n;
}

/* The uses go too, since only a new answer brings its numbers. */
static int lock_undo(const struct provider *provider, struct cell_arena *arena,
		     struct cell_error *err)
{
	struct lock lock;
	const char *text;
	char *current;
	size_t len;
	int r = fs_read_text(provider->lock_path, FILE_MAX, arena, &current, &len, err)
			?: lock_parse(&lock, provider->ns, current, len, provider->lock_name,
				      arena, err);

	if (r < 0)
		return r;
	lock = lock_copy(&lock, arena);
	for (size_t i = 0; i < provider->n_kept; i++) {
		const struct provider_kept *it = &provider->kept[i];

		if (is_kept_already(&provider->lock, it))
			continue;
		kept_restore(&lock, &provider->lock, it->file, it->declaration, arena);
		if (it->from.file)
			kept_restore(&lock, &provider->lock, it->from.file,
				     it->from.declaration, arena);
	}
	lock_trim_states(&lock, arena);
	text = lock_text(&lock, arena);
	return fs_write(provider->lock_path, text, strlen(text), err);
}

static int locks_undo(const struct providers *providers, struct cell_arena *arena,
		      struct cell_error *err)
{
	for (size_t i = 0; i < providers->n; i++) {
		const int r = providers->list[i].n_kept
				      ? lock_undo(&providers->list[i], arena, err)
				      : 0;

		if (r < 0 && r != -ENOENT)
			return r;
	}
	return 0;
}

static bool is_last_save(const struct save_trace *trace, struct cell_arena *arena)
{
	for (size_t i = 0; i < trace->n; i++)
		if (!is_same_file(trace->files[i].after,
				  text_of(trace->files[i].path, arena)))
			return false;
	return true;
}

/* Each file gets a new mtime, since another object may have been built with its new lines. */
static int files_restore(const struct save_trace *trace, struct cell_error *err)
{
	for (const struct save_traced *it = trace->files; it < trace->files + trace->n;
	     it++) {
		int r = 0;

		if (is_same_file(it->before, it->after))
			continue;
		if (it->before)
			r = fs_write(it->path, it->before, strlen(it->before), err);
		else if (unlink(it->path) < 0)
			r = cell_fail(err, -errno, "removing '%s': %s", it->path,
				      strerror(errno));
		if (r < 0)
			return r;
	}
	return 0;
}

void save_undo(const struct project *project, const struct providers *providers,
	       const struct save_trace *trace, struct cell_arena *arena, struct diag *diag)
{
	struct cell_error err = { .code = 0 };
	int fd, r;

	if (!trace->n)
		return;
	fd = r = fs_lock(project->folder, &err);
	if (fd >= 0) {
		if (is_last_save(trace, arena))
			r = files_restore(trace, &err);
		else
			r = locks_undo(providers, arena, &err);
		(void)close(fd);
	}
	if (r < 0)
		diag_say(diag, SEVERITY_ERROR, NULL, NULL, "%s", err.text);
}
