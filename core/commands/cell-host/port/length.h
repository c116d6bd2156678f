/*
 * Django under WSGI takes a request body without a length for an empty one. WSGI shows
 * neither trailers nor streams, so such a server loses nothing if each body gets a length.
 * Pure.
 */
#pragma once

#include <stdbool.h>

/*
 * Whether the program needs a length for each body. SAID is the manifest's `needs-length`,
 * "yes" or "no". SERVER is that field of a reply. Each may be NULL. COMMAND ends with NULL.
 */
bool length_is_needed(const char *said, const char *const *command, const char *server);
