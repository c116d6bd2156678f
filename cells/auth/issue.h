/* The service Issuer of proto/issue.proto. */
#pragma once

#include "auth.h"

int issue_serve(struct auth *auth, struct cell_call *call);

/*
 * WHO is of an application's token, whose user begins with the name of that cell. Take away
 * the grants that this cell may no longer give. Returns 0 or -ENOMEM.
 */
int issue_grants_limit(struct auth *auth, struct cell_call *call, struct identity *who);
