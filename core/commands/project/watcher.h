/*
 * Waits for changes to a project's sources, manifests and settings. It ignores build output,
 * editors' own files, what a .gitignore names, and hidden files except .cell/project.
 */
#pragma once

#include <cell/error.h>
#include <stddef.h>

struct watcher;

/* Watch ROOT and the folders in it. Returns 0, or -errno (-ENOSPC: the limit of inotify). */
int watcher_new(struct watcher **ret, const char *root, struct cell_error *err);

/*
 * Wait until a file has been saved or removed since the last call. Files that are saved
 * together count as one change. Returns 0, CELL_CANCELLED when CANCEL_FD becomes readable, or
 * -errno.
 */
int watcher_wait(struct watcher *watcher, int cancel_fd, struct cell_error *err);

/*
 * The I-th path that ended the last wait, from the root; NULL after the last. There is at
 * least one, and "." stands for changes that are not known. It lasts until the next wait.
 */
const char *watcher_change(const struct watcher *watcher, size_t i);

void watcher_free(struct watcher *watcher); /* accepts NULL */
