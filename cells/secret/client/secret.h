/* Secrets from the cell `secret`. See secret-macros(7). */
#pragma once

#include <secret.cell.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The current value of the secret NAME. The result is a copy that lives in CALL, and has a
 * NUL behind it. Only the first read waits: new values arrive in the background.
 *
 * Returns 0, or an error of Secret.Get.
 */
int cell_secret_bytes(struct cell_call *call, const char *name, struct cell_bytes *ret_bytes);

/* The same, but CELL_FAILED_PRECONDITION if the value has a NUL in it. */
int cell_secret_text(struct cell_call *call, const char *name, const char **ret_text);

#ifdef __cplusplus
}
#endif
