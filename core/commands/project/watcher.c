#include "watcher.h"

#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/gitignore.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <unistd.h>

/* An editor that saves several files needs less than this between two of them. */
#define NEXT_FILE_MS 15
/* Many editors remove a file, and then write it anew. We wait so long for the rest of that.
 */
#define UNFINISHED_MS 500

#define EVENTS_SAVED (IN_CLOSE_WRITE | IN_MOVED_TO)
#define EVENTS_GONE  (IN_DELETE | IN_MOVED_FROM)
#define EVENTS       (IN_CREATE | EVENTS_SAVED | EVENTS_GONE)

#define GITIGNORE           ".gitignore"
#define GITIGNORE_MAX_BYTES (1 << 20)

struct folder {
	int watch;
	char *path; /* from the root, with a final '/'; "" for the root */
};

struct change {
	const char *path;
	bool is_new;      /* it did not exist before this wait */
	bool is_finished; /* else it is gone, or still being written */
};

struct watcher {
	int fd;
	char *root;
	struct folder *folders;
	size_t n_folders, folders_room;
	struct cell_arena arena; /* of one wait */
	struct change *changes;
	size_t n_changes;
};

/* ---- which paths count ---- */

static bool name_is_ignored(const char *name, bool is_folder)
{
	static const char *const folders[] = { "build", "node_modules", "__pycache__" };
	static const char *const endings[] = { ".o", ".d", ".a", ".so", ".swp", "~" };

	if (is_folder && strcmp(name, ".cell") == 0)
		return false;
	if (*name == '.' || *name == '#')
		return true;
	if (is_folder)
		return strings_have(folders, sizeof folders / sizeof *folders, name);
	/* Vim makes this file before it saves, to try the folder. */
	if (strcmp(name, "4913") == 0)
		return true;
	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
		if (len_before(name, endings[i]))
			return true;
	return false;
}

/* Ask the .gitignore of each folder from the root down to PATH. */
static bool git_ignores(const struct watcher *watcher, const char *path, bool is_folder)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *below = path;
	bool is_ignored = false;

	for (;;) {
		const char *file = must_printf(&arena, "%s/%.*s" GITIGNORE, watcher->root,
					       (int)(below - path), path);
		char *text;
		size_t len;

		if (path_read_text(file, GITIGNORE_MAX_BYTES, &arena, &text, &len, NULL) == 0)
			gitignore_apply(text, below, is_folder, &is_ignored);
		below = strchr(below, '/');
		if (!below)
			return is_ignored;
		below++;
	}
}

/* Whether PATH, which lies in FOLDER, should start a build. */
static bool path_counts(const struct watcher *watcher, const char *folder, const char *path,
			bool is_folder)
{
	if (strcmp(folder, ".cell/") == 0 || len_before(folder, "/.cell/"))
		return strcmp(base_name(path), "project") == 0;
	if (name_is_ignored(base_name(path), is_folder))
		return false;
	return !git_ignores(watcher, path, is_folder);
}

/* ---- changes ---- */

/* MASK has what has happened to PATH. */
static void change_note(struct watcher *watcher, const char *path, uint32_t mask)
{
	struct change *change = NULL;

	for (size_t i = 0; i < watcher->n_changes && !change; i++)
		if (strcmp(watcher->changes[i].path, path) == 0)
			change = &watcher->changes[i];
	if (!change) {
		change = must_add(&watcher->arena, watcher->changes, watcher->n_changes);
		change->path = must_printf(&watcher->arena, "%s", path);
		change->is_new = mask & IN_CREATE;
	}
	change->is_finished = mask & EVENTS_SAVED;
	/* A file that came and went was an editor's own. */
	if (change->is_new && mask & EVENTS_GONE)
		*change = watcher->changes[--watcher->n_changes];
}

/* How long to wait for a further event; -1 for ever. */
static int changes_wait_ms(const struct watcher *watcher)
{
	if (!watcher->n_changes)
		return -1;
	for (size_t i = 0; i < watcher->n_changes; i++)
		if (!watcher->changes[i].is_finished)
			return UNFINISHED_MS;
	return NEXT_FILE_MS;
}

const char *watcher_change(const struct watcher *watcher, size_t i)
{
	return i < watcher->n_changes ? watcher->changes[i].path : NULL;
}

/* ---- folders ---- */

static struct folder *folder_find(const struct watcher *watcher, int watch)
{
	for (size_t i = 0; i < watcher->n_folders; i++)
		if (watcher->folders[i].watch == watch)
			return &watcher->folders[i];
	return NULL;
}

/* Stop watching the folder PATH, and those in it. */
static void tree_drop(struct watcher *watcher, const char *path)
{
	for (size_t i = watcher->n_folders; i-- > 0;) {
		struct folder *folder = &watcher->folders[i];

		if (!starts_with(folder->path, path))
			continue;
		(void)inotify_rm_watch(watcher->fd, folder->watch);
		free(folder->path);
		*folder = watcher->folders[--watcher->n_folders];
	}
}

static int folder_watch(struct watcher *watcher, const char *whole, const char *path,
			struct cell_error *err)
{
	int watch = inotify_add_watch(watcher->fd, whole, EVENTS | IN_ONLYDIR);
	char *copy;

	/* It has gone already, or the build cannot read it either. */
	if (watch < 0 && (errno == ENOENT || errno == ENOTDIR || errno == EACCES))
		return 0;
	if (watch < 0 && errno == ENOSPC)
		return cell_fail(err, -ENOSPC,
				 "too many folders to watch at %s; list some in " GITIGNORE
				 ", or raise fs.inotify.max_user_watches",
				 path);
	if (watch < 0)
		return path_fail(err, -errno, "watch", whole);
	if (folder_find(watcher, watch))
		return 0;
	if (!array_reserve(watcher->folders, watcher->folders_room, watcher->n_folders + 1))
		return path_fail(err, -ENOMEM, "watch", whole);
	copy = must(strdup(path));
	watcher->folders[watcher->n_folders++] =
		(struct folder){ .watch = watch, .path = copy };
	return 0;
}

/* Watch the folder PATH and those in it. The files of a folder that IS_NEW are changes. */
static int tree_add(struct watcher *watcher, const char *path, bool is_new,
		    struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *whole = must_printf(&arena, "%s/%s", watcher->root, path);
	const char **names;
	size_t n = 0;
	int r = folder_watch(watcher, whole, path, err);

	if (r < 0)
		return r;
	(void)folder_list(whole, "*", &arena, &names, &n, NULL);
	for (size_t i = 0; i < n && r == 0; i++) {
		const char *below = must_printf(&arena, "%s%s", path, names[i]);
		struct stat status;

		if (lstat(must_printf(&arena, "%s%s", whole, names[i]), &status) < 0)
			continue;
		if (S_ISDIR(status.st_mode)) {
			if (path_counts(watcher, path, below, true))
				r = tree_add(watcher, must_printf(&arena, "%s/", below),
					     is_new, err);
		} else if (is_new && path_counts(watcher, path, below, false)) {
			change_note(watcher, below, IN_MOVED_TO);
		}
	}
	return r;
}

/* ---- events ---- */

static int event_take(struct watcher *watcher, const struct inotify_event *event,
		      struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct folder *folder = folder_find(watcher, event->wd);
	const bool is_folder = event->mask & IN_ISDIR;
	const char *path;

	if (event->mask & IN_Q_OVERFLOW) {
		change_note(watcher, ".", IN_MOVED_TO);
		return tree_add(watcher, "", false, err);
	}
	if (!folder || !event->len)
		return 0;
	/* A folder may have ceased to be ignored. */
	if (strcmp(event->name, GITIGNORE) == 0)
		return tree_add(watcher, must_printf(&arena, "%s", folder->path), false, err);
	path = must_printf(&arena, "%s%s", folder->path, event->name);
	if (!path_counts(watcher, folder->path, path, is_folder))
		return 0;
	if (!is_folder) {
		change_note(watcher, path, event->mask);
		return 0;
	}
	if (!(event->mask & EVENTS_GONE))
		return tree_add(watcher, must_printf(&arena, "%s/", path), true, err);
	/* A folder that is removed is empty, but one that is moved takes its files along. */
	if (event->mask & IN_MOVED_FROM)
		change_note(watcher, path, event->mask);
	tree_drop(watcher, must_printf(&arena, "%s/", path));
	return 0;
}

static int events_take(struct watcher *watcher, struct cell_error *err)
{
	_Alignas(struct inotify_event) char buffer[16384];
	ssize_t n;

	while ((n = read(watcher->fd, buffer, sizeof buffer)) > 0) {
		for (const char *at = buffer; at < buffer + n;) {
			const struct inotify_event *event = (const void *)at;
			int r = event_take(watcher, event, err);

			if (r < 0)
				return r;
			at += sizeof *event + event->len;
		}
	}
	return 0;
}

int watcher_wait(struct watcher *watcher, int cancel_fd, struct cell_error *err)
{
	struct pollfd fds[2] = { { .fd = watcher->fd, .events = POLLIN },
				 { .fd = cancel_fd, .events = POLLIN } };

	cell_arena_reset(&watcher->arena);
	watcher->changes = NULL;
	watcher->n_changes = 0;
	for (;;) {
		int n = TEMP_FAILURE_RETRY(poll(fds, 2, changes_wait_ms(watcher)));
		int r;

		if (n < 0)
			return cell_fail(err, -errno, "waiting for a change: %s",
					 strerror(errno));
		if (n == 0)
			return 0;
		if (fds[1].revents)
			return cell_fail(err, CELL_CANCELLED, "interrupted");
		r = events_take(watcher, err);
		if (r < 0)
			return r;
	}
}

int watcher_new(struct watcher **ret, const char *root, struct cell_error *err)
{
	struct watcher *watcher = must(calloc(1, sizeof *watcher));
	int r;

	*ret = NULL;
	watcher->root = must(strdup(root));
	watcher->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (watcher->fd < 0)
		r = cell_fail(err, -errno, "inotify: %s", strerror(errno));
	else
		r = tree_add(watcher, "", false, err);
	if (r < 0) {
		watcher_free(watcher);
		return r;
	}
	*ret = watcher;
	return 0;
}

void watcher_free(struct watcher *watcher)
{
	if (!watcher)
		return;
	fd_close(&watcher->fd);
	for (size_t i = 0; i < watcher->n_folders; i++)
		free(watcher->folders[i].path);
	free(watcher->folders);
	free(watcher->root);
	cell_arena_deinit(&watcher->arena);
	free(watcher);
}
