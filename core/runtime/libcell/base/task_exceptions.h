/*
 * A C++ run-time library keeps the exceptions that are being handled in one record for each
 * thread. All stacks of a loop share that thread, so a stack takes them along while it waits.
 */
#pragma once

#include <stdint.h>

/* Run-time libraries in one process. A plugin may have its own. */
#define TASK_RUNTIMES_MAX 8

/* __cxa_eh_globals of the Itanium C++ ABI, which libstdc++ and libc++abi follow. */
struct task_exception_record {
	void *caught;
	unsigned n_uncaught;
#ifdef __ARM_EABI__
	void *propagating;
#endif
};

/* A loaded library, or the program. */
struct task_object {
	const char *path;
	uintptr_t start, end;
};

/* The records of one thread. */
struct task_exceptions {
	struct task_exception_record *records[TASK_RUNTIMES_MAX];
	unsigned n;
	unsigned long long n_loads; /* of shared libraries, at the last search */
	struct task_object hidden[TASK_RUNTIMES_MAX]; /* their records are out of reach */
	unsigned n_hidden;
	const void *outermost; /* the last return address on each task's stack */
};

/* Begin with the record of the library that the program is linked with, if any. */
void task_exceptions_init(struct task_exceptions *exceptions);

/*
 * A task is about to wait: add the records of newly loaded libraries. If it waits within one
 * that hides its record, log that, and keep it as the fault of this process.
 */
void task_exceptions_update(struct task_exceptions *exceptions);

/* The path of that library, or NULL. The advice follows it in a sentence. */
const char *task_exceptions_fault(void);
#define TASK_EXCEPTIONS_ADVICE                                                               \
	"hides its own libstdc++, and handlers wait within it, so callers may swap "         \
	"exceptions; link it without -static-libstdc++, or do not wait in its callbacks; "   \
	"then restart the cell"
