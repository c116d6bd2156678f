#include "save.h"

#include "../lock/answer.h"
#include "../util/diff.h"
#include "../util/fs.h"
#include "../lock/lock_change.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX (16 * 1024 * 1024)

static const char *path_of(const struct save *save, const char *path,
			   struct cell_arena *arena)
{
	return must_printf(arena, "%s/%s", save->project->folder, path);
}

/* The text of a file, or NULL. */
static const char *read_text(const char *path, struct cell_arena *arena)
{
	char *text = NULL;
	size_t len;

	return fs_read(path, FILE_MAX, arena, &text, &len, NULL) == 0 ? text : NULL;
}

/* OLD with the changes of this unit. */
static struct lock change(const struct save *save, const struct provider *provider,
			  const struct lock *old, struct cell_arena *arena)
{
	struct lock lock = lock_copy(old, arena);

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
	const char *old = read_text(path_of(save, file->path, arena), arena);
	const char *dot = strrchr(file->path, '.');

	if (old && strcmp(old, file->text) == 0)
		return;
	if (!old && !file->old_path) {
		/* If the answer itself is new, that has been reported. */
		if (all->n == 0)
			add_sentence(all,
				     must_printf(arena, ".cell/%s is not there", file->path),
				     arena);
		return;
	}
	if (!old)
		old = read_text(path_of(save, file->old_path, arena), arena);
	if (dot && strcmp(dot, ".plan") == 0)
		return;
	if (!old || strcmp(old, file->text) != 0)
		strbuf_put(&all->text, "%s",
			   diff_unified(must_printf(arena, ".cell/%s", file->path), old,
					file->text, arena));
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

/* Remove the expansions that no use refers to any more. *RET_KEYS gets their keys. */
static void remove_stale(const struct save *save, const struct lock *old,
			 const struct lock *new, const char ***ret_keys, size_t *ret_n,
			 struct cell_arena *arena)
{
	for (size_t i = 0; i < old->n_uses; i++) {
		const struct lock_use *use = &old->uses[i];

		if (has_use(new, use))
			continue;
		fs_remove(must_printf(arena, "%s/exp/%s", save->project->folder, old->ns),
			  strchr(answer_stem(old->ns, use->declaration, use->key, arena),
				 '/') +
				  1);
		*must_add(arena, *ret_keys, *ret_n) = use->key;
	}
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

static bool is_same(const struct lock *a, const struct lock *b, struct cell_arena *arena)
{
	return a->n_others == b->n_others &&
	       strcmp(lock_own_text(a, arena), lock_own_text(b, arena)) == 0;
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
	if (current && is_same(&old, &lock, arena))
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
	remove_stale(save, &old, &lock, &stale, &n_stale, arena);
	return write_provenance(provider, stale, n_stale, err);
}

static int write_files(const struct save *save, struct cell_arena *arena,
		       struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; i < save->n_files && r == 0; i++)
		r = fs_write(path_of(save, save->files[i].path, arena), save->files[i].text,
			     strlen(save->files[i].text), err);
	return r;
}

/* Whether .cell is already up to date, as it is for most compilations. */
static bool is_settled(const struct save *save, struct cell_arena *arena)
{
	for (size_t i = 0; i < save->providers->n; i++) {
		const struct provider *provider = &save->providers->list[i];
		struct lock lock;

		if (!provider->is_used && !provider->lock_old)
			continue;
		lock = change(save, provider, &provider->lock, arena);
		if (!provider->lock_old || !is_same(&provider->lock, &lock, arena))
			return false;
		for (size_t k = 0; k < provider->n_confirmed; k++)
			if (!provenance_has(&provider->provenance, provider->program,
					    provider->confirmed[k]))
				return false;
	}
	for (size_t i = 0; i < save->n_files; i++) {
		const char *old = read_text(path_of(save, save->files[i].path, arena), arena);

		if (!old || strcmp(old, save->files[i].text) != 0)
			return false;
	}
	return true;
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
		r = write_files(save, arena, &err);
		for (size_t i = 0; i < save->providers->n && r == 0; i++)
			r = write_lock(save, &save->providers->list[i], arena, &err);
		(void)close(fd);
	}
	if (r < 0)
		diag_say(diag, SEVERITY_ERROR, NULL, NULL, "%s", err.text);
	return r < 0 ? -EINVAL : 0;
}
