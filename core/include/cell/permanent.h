/* Errors that tasks, steps and subscribers do not retry. See cell_permanent(3). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Say that another attempt cannot mend the error ERR of CALL, and return ERR. 0 stays a
 * success: `return cell_permanent(call, card_charge(call, in));`
 */
int cell_permanent(struct cell_call *call, int err);

/* Whether CALL has just failed with ERR, and that is such an error. */
bool cell_error_is_permanent(struct cell_call *call, int err);

#ifdef __cplusplus
}
#endif
