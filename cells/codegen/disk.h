/*
 * Whole files and a temporary folder. These functions block, and return 0 or -errno with a
 * text. Results belong to the current gen_run().
 */
#pragma once

#include "model/descriptor.h"

#include <cell/error.h>

/* No schema or generated file comes near this size. */
#define DISK_FILE_MAX_BYTES (256u << 20)

/* Fail with errno and PATH. */
int disk_fail(const char *path, struct cell_error *err);

/* Read the regular file at PATH. A zero byte follows the content. */
int disk_read(const char *path, struct blob *ret_content, struct cell_error *err);

/* The same for text, however it was saved: UTF-8 with '\n' comes out. */
int disk_read_text(const char *path, char **ret_text, struct cell_error *err);

/* Create the new file PATH, and its folders. A failure leaves no file. */
int disk_create(const char *path, struct blob content, struct cell_error *err);

/* The folder part of PATH: "." if it has none. */
const char *disk_folder(const char *path);

/* $TMPDIR, or /tmp. */
const char *disk_temporary(void);

/* Delay the signals that end a command, or deliver them again. For temporary files. */
void disk_hold_signals(bool is_held);

/* Make the process's one temporary folder. Signals are held until it is closed. */
int scratch_open(const char **ret_folder, struct cell_error *err);

/* Remove it, if there is one. Call it also after a gen_run(), which may end anywhere. */
void scratch_close(void);
