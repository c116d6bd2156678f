/*
 * The address space that the stores of a process share. A map cannot grow while it is read,
 * so each store reserves its largest size when it opens.
 */
#pragma once

#include <stdint.h>

/* The least that a store gets by default. */
#define SPACE_LEAST (UINT64_C(64) << 20)

/* The bytes for one more store without a limit of its own, whose file has FILE_BYTES. */
uint64_t space_share(uint64_t file_bytes);

/* A store has mapped BYTES, or has unmapped them. */
void space_take(uint64_t bytes);
void space_release(uint64_t bytes);
