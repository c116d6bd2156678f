/* Guesses whether a file holds a secret, before others get it. Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* PATH starts at the project's folder. CONTENT has the first LEN bytes of the file. */
bool secret_is_likely(const char *path, const void *content, size_t len);
