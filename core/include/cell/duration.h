/* Durations as attributes, manifests and options spell them. */
#pragma once

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * "250ms", "10s", "1.5s", "2m", "1h", "7d" (of 24 hours): a unit is required, except for "0".
 * Returns 0, -EINVAL or -ERANGE.
 */
int cell_duration_parse(const char *text, uint64_t *ret_ns);

#ifdef __cplusplus
}
#endif
