/*
 * C++ keeps the exceptions that are being handled in one record for each thread. All stacks
 * of a loop share that thread, so a stack takes the record's content along while it waits.
 */
#pragma once

/* __cxa_eh_globals of the Itanium C++ ABI, which libstdc++ and libc++abi follow. */
struct task_exceptions {
	void *caught;
	unsigned n_uncaught;
#ifdef __ARM_EABI__
	void *propagating;
#endif
};

/*
 * The record of this thread, or NULL while the process has no C++ run-time library.
 * dlopen() may bring one. *N_LOADS, at first 0, tells a later call whether to search again.
 */
struct task_exceptions *task_exceptions_find(unsigned long long *n_loads);
