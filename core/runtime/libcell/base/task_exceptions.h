/*
 * A C++ run-time library keeps the exceptions that are being handled in one record for each
 * thread. All stacks of a loop share that thread, so a stack takes them along while it waits.
 */
#pragma once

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

/* The records of one thread. */
struct task_exceptions {
	struct task_exception_record *records[TASK_RUNTIMES_MAX];
	unsigned n;
	unsigned long long n_loads; /* of shared libraries, at the last search */
};

/* Begin with the record of the library that the program is linked with, if any. */
void task_exceptions_init(struct task_exceptions *exceptions);

/* Add those of newly loaded libraries. Logs a library whose record cannot be added. */
void task_exceptions_update(struct task_exceptions *exceptions);
