/*
 * Runs the compiler, by exec or as a child. Forwards signals to the child, and removes
 * temporary folders on exit.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/subprocess.h>
#include <stdbool.h>
#include <stddef.h>

/* Our environment without the variables that make a compiler write dependency files. */
char **process_environment(struct cell_arena *arena);

/*
 * Run it to its end. *RET_STATUS is its exit status, or 128 + N if signal N ended it. A
 * signal that asks us to end is passed on; when the child has ended, our temporary files are
 * removed and we end by the same signal. Returns 0 or -errno if it could not be started.
 */
int process_run(const struct subprocess *process, int *ret_status, struct cell_error *err);

/* Become PATH. Returns only -errno. */
int process_exec(const char *path, const char *const *argv, struct cell_error *err);

/* End as the child of that STATUS did: exit, or die by its signal. Removes what is kept. */
void process_end(int status) __attribute__((noreturn));

/* ---- temporary folders ---- */

/* Files and folders that we may hold at once. */
#define PROCESS_TEMPS_MAX 512

/*
 * A fresh folder of ours in FOLDER, removed by process_clean() with what is in it. PATH has
 * room for SIZE bytes. Returns 0 or -errno.
 */
int process_folder(const char *folder, char *path, size_t size, struct cell_error *err);

/* Remove all such folders. Done by process_end(), and when a signal ends us. */
void process_clean(void);

/* ---- descriptors ---- */

/* A file in memory, closed on exec; -errno. NAME is for /proc only. */
int process_memory(const char *name, struct cell_error *err);

/* Everything in FD, mapped; *RET_TEXT is "" if it is empty. Returns 0 or -errno. */
int process_text(int fd, const char **ret_text, size_t *ret_len, struct cell_error *err);
