/* Asks a cell's auth::handler: proto/http_credentials.proto. */
#pragma once

#include "handler.h"

/*
 * A token for the user of CREDENTIAL, in CALL. Waits. Returns 0, CELL_ABORTED to ask again,
 * CELL_UNAVAILABLE, or a verdict: CELL_UNAUTHENTICATED, CELL_PERMISSION_DENIED or
 * CELL_RESOURCE_EXHAUSTED.
 */
int identify(struct cell_call *call, struct credential credential, const char **ret_token);
