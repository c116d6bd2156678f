/*
 * The function jobs_await(), for a pointer to it, and for an object of an earlier release. A
 * program that links this file may wait for any signal.
 */
#include "jobs.h"

int(jobs_await)(struct cell_call *call, const char *name, const char *timeout,
		const char **ret_text)
{
	return jobs_await(call, name, timeout, ret_text);
}
