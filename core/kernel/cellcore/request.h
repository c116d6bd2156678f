/* The outcomes of a request: it waits, is granted, is done, or is refused. Pure. */
#pragma once

#include "kernel.h"

/* Put REQUEST on the kernel's list of outcomes. */
void request_finish(struct kernel *kernel, struct kernel_request *request,
		    enum kernel_outcome outcome);
/* The same with KERNEL_REFUSED, when request->err is filled already. */
void request_fail(struct kernel *kernel, struct kernel_request *request);
__attribute__((format(printf, 4, 5))) void request_refuse(struct kernel *kernel,
							  struct kernel_request *request,
							  int code, const char *format, ...);
/* Wait in LIST: a cell's, or the kernel's `resolving`. Refused if the quota is full. */
void request_wait(struct kernel *kernel, struct kernel_request *request, struct list *list,
		  uint64_t deadline_ns);
/* Make a link to SERVER. Refused if the quota is full. */
void request_grant(struct kernel *kernel, struct kernel_request *request,
		   struct kernel_instance *server, uint64_t now_ns);

bool request_is_due(const struct kernel_request *request, uint64_t now_ns);
bool request_wants_stream(const struct kernel_request *request);
/* Whether the question about REQUEST is for a user's cell that has a shipped name. */
bool request_seeks_namesake(const struct kernel *kernel,
			    const struct kernel_request *request);
