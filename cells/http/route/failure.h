/* What a client and the log learn of a failed call. The same for all protocols. */
#pragma once

#include <cell/call.h>

struct problem;
struct rest_plan;

struct failure {
	int code;      /* for the client */
	bool is_shown; /* the client may see the error's text and details */
};

/* CALL has the error of a call of METHOD, which returned CODE. Logs its cause. */
struct failure failure_report(struct cell_call *call, const char *method, int code);

/* The same into PROBLEM. It gets only the error's bad fields, or the handler's own words. */
void failure_explain(struct problem *problem, struct cell_call *call,
		     const struct rest_plan *plan, int r);
