/* The service Issuer of proto/issue.proto. */
#pragma once

#include "auth.h"

int issue_serve(struct auth *auth, struct cell_call *call);
