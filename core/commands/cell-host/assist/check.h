/* Checks an encoded message against the marks of validate_marks.proto. */
#pragma once

#include "types.h"

#include <cell/call.h>

/*
 * Returns 0, or CELL_INVALID_ARGUMENT with the words and details of validate::checked.
 * CELL_FAILED_PRECONDITION: a rule does not fit its field. Never waits.
 */
int check_message(struct cell_call *call, const struct type *type, struct cell_bytes message);
