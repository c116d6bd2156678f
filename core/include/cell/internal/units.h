/* Sizes and times as manifests, settings and options spell them. */
#pragma once

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * "64M", "1G", "512", "1.5G": bytes, K M G being powers of 1024 ("64MiB" and "64MB" too).
 * Returns 0, -EINVAL if TEXT is no size, -ERANGE if it does not fit.
 */
int cell_size_parse(const char *text, uint64_t *ret_bytes);

/*
 * "250ms", "10s", "1.5s", "2m", "1h", "7d" (of 24 hours): a unit is required, except for "0".
 * Returns 0, -EINVAL or -ERANGE.
 */
int cell_duration_parse(const char *text, uint64_t *ret_ns);

#ifdef __cplusplus
}
#endif
