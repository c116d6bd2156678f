/*
 * The user for whom a call is made (cell_auth(3)). auth-macros(7) has the guards.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The user of a guarded handler's CALL. NULL if auth::optional let in a call without one, or
 * if the method has no guard. The text lives as long as the call. Never waits.
 */
const char *auth_user(const struct cell_call *call) __asm__("cell_auth_user");

/*
 * That user's name to show, and verified mail address. NULL without a user, or if there is
 * none. Two users may have the same. The texts live as long as the call. These never wait.
 */
const char *auth_name(const struct cell_call *call) __asm__("cell_auth_name");
const char *auth_email(const struct cell_call *call) __asm__("cell_auth_email");

/* Whether that user has this role or permission now. False without a user. Never waits. */
bool auth_may(const struct cell_call *call, const char *grant) __asm__("cell_auth_may");

/* The same call, whose stubs send no ticket. It lives in CALL's arena. Never NULL. */
struct cell_call *cell_without_user(struct cell_call *call);

#ifdef __cplusplus
}
#endif
