/*
 * Files for Check tests. What goes wrong here fails the test.
 * A folder for each test: TEST_DEFAULTS(.before = scratch_setup, .after = scratch_teardown).
 */
#pragma once

#include <stddef.h>

/* The folder. */
extern char scratch[32];

void scratch_setup(void);
/* The same, and it becomes the current folder. */
void scratch_enter(void);
void scratch_teardown(void);
/* Remove any FOLDER with all that is in it. */
void scratch_remove(const char *folder);

/* "FOLDER/NAME", and the path of NAME in the test's folder. Good until the next call. */
const char *path_in(const char *folder, const char *name);
const char *scratch_path(const char *name);

/* Write the file PATH in place. */
void file_put(const char *path, const char *text);
void file_put_bytes(const char *path, const void *bytes, size_t len);
/* All of the file PATH and a NUL, good until the next call. RET_LEN may be NULL. */
char *file_get(const char *path, size_t *ret_len);
