/*
 * Marks say where an error comes from. A status cannot: RESOURCE_EXHAUSTED may mean a rate
 * limit or a full disk. A mark is an empty detail, so it follows an error that is passed on,
 * through any cell and language. cell_error_details() leaves marks out.
 */
#pragma once

#include <cell/call.h>
#include <cell/context.h>

/* No type has such a name. */
#define MARK_PREFIX "cell-"
/* The request is not to blame, whatever the status says. */
#define MARK_SERVER_FAULT MARK_PREFIX "server-fault"
/* A hosted program got this error from elsewhere, and did not write its text. */
#define MARK_PASSED_ON MARK_PREFIX "passed-on"
/* A delivery has not reached its handler, because the key of a sealed member is out of reach.
 */
#define MARK_NO_KEY MARK_PREFIX "no-key"

/* Whether CALL's error has MARK. */
bool error_has_mark(struct cell_call *call, const char *mark);

/* Mark CALL's error as the server's fault, if it has STATUS. Returns STATUS. */
int error_blame_server(struct cell_call *call, int status);

/*
 * The status for the web, after CALL has failed with STATUS. A server's fault whose STATUS
 * would blame the client becomes CELL_UNAVAILABLE or CELL_INTERNAL. All others stay.
 */
int error_web_status(struct cell_call *call, int status);
