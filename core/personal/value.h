/* Shared by the files that call the cell `security`. */
#pragma once

#include <cell/call.h>

/* Such a call has failed with ERR. Returns the status for our own caller. */
int personal_keys_fail(struct cell_call *call, int err);
