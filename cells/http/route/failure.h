/* What a client and the log learn of a failed call. The same for all protocols. */
#pragma once

#include <cell/call.h>

struct failure {
	int code;      /* for the client */
	bool is_shown; /* the client may see the error's text and details */
};

/* CALL has the error of a call of METHOD, which returned CODE. Logs its cause. */
struct failure failure_report(struct cell_call *call, const char *method, int code);
