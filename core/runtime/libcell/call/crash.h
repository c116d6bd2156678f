/*
 * A process that crashes logs where, in one line (event=crashed), and then dies by its
 * signal. The line has names and places, but no value from the process's memory.
 * cell-debugging(7) describes it.
 */
#pragma once

#include <stddef.h>

struct call_root;
struct runtime;

/* Bytes of the stack on which the signal handler runs, because a thread's own may be full. */
#define CRASH_STACK_SIZE ((size_t)64 * 1024)

/*
 * Report the crashes of this process from now on. RT runs in this thread, and knows its
 * methods. A signal handler that the program has, or installs later, is used instead.
 */
void cell_crash_watch(struct runtime *rt);

/* Before RT is freed, in its thread. */
void cell_crash_unwatch(const struct runtime *rt);

/* This thread works for ROOT until it ends. STACK has CRASH_STACK_SIZE bytes and stays. */
void cell_crash_watch_worker(const struct call_root *root, void *stack);
