/*
 * The calls that led to a crash, with their names and lines. For a signal handler: nothing
 * here uses malloc(). If a function is left by a jump, STACK has what it found until then.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <ucontext.h>

/* Enough to get from a crash deep in a library to its caller. */
#define CRASH_FRAMES_MAX 256

struct crash_frame {
	const char *function; /* NULL: not known */
	const char *file;     /* NULL: there is no debug data */
	int line;
	const char *object; /* the path of the program or library; NULL: not known */
	uintptr_t offset;   /* in it, as addr2line(1) wants it */
	bool is_in_program; /* and not in a shared library */
};

/* The innermost call comes first. All zeros is empty. */
struct crash_stack {
	uintptr_t addresses[CRASH_FRAMES_MAX];
	size_t n_addresses;
	struct crash_frame frames[CRASH_FRAMES_MAX]; /* an inlined call has one, too */
	size_t n_frames;
};

/*
 * Fill the addresses, from where a signal has interrupted CONTEXT, or (NULL) from here. It
 * may change the registers in CONTEXT.
 */
void cell_crash_unwind(struct crash_stack *stack, ucontext_t *context);

/* Fill the frames from the addresses. Reads files, and never frees what it maps. */
void cell_crash_resolve(struct crash_stack *stack);

/* 0 on a processor that we do not know. */
uintptr_t cell_crash_stack_pointer(const ucontext_t *context);
