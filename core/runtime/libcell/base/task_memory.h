/*
 * The memory of a stack. Others' code expects a thread's stack, and may have no stack probes.
 * So each stack has a thread's address space. Only the pages that it touches take memory.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Bytes of a stack, its guard not included. */
#define TASK_STACK_SIZE (8u * 1024 * 1024)
/* Its writable top, where the kernel commits memory for untouched pages, too. */
#define TASK_STACK_COMMITTED_SIZE (256u * 1024)
/* Address space below a stack that faults: as much as Linux leaves below that of main(). */
#define TASK_GUARD_SIZE (1024u * 1024)

/* Map a stack, and return its lowest byte. NULL if memory or address space is short. */
uint8_t *task_memory_map(void);
void task_memory_unmap(uint8_t *base);

/* How many bytes at the top of each stack are writable. Safe in a signal handler. */
size_t task_memory_writable(void);
