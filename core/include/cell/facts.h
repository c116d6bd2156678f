/* For the run-time libraries of Cell: tell a shipped cell from a user's cell of its name. */
#pragma once

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

struct cell_call;
struct cell_method;

/*
 * A flag of a method, beside those of enum cell_method_flag. Cell's own stubs have it. Such a
 * call never goes to a user's cell that has taken the name of a shipped one.
 */
#define CELL_METHOD_SHIPPED 0x10000u

/*
 * The value of KEY in SECTION of cell-facts(5), if a call of METHOD to CELL is meant for a
 * shipped cell. Else NULL. The text is static. Never waits.
 */
const char *cell_fact(const char *cell, const struct cell_method *method, const char *section,
		      const char *key);

/* Whether the caller of the handler CALL is a user's cell with the name of a shipped one. */
bool cell_caller_is_namesake(const struct cell_call *call);

#ifdef __cplusplus
}
#endif
