/*
 * The second factor: an authenticator app, with recovery codes. See cell-factor(7).
 *
 * If a user has a factor, each of that user's logins has given a code. Adding a factor ends
 * all logins, and session_begin() refuses one whose check has not seen the factor. So our
 * sessions and tokens need no mark. Functions wait, and their results live in the call.
 */
#pragma once

#include "../users/inside.h"

/* ---- factor.c ---- */

/* A user without a row gets one with an empty key. */
int factor_get(struct cell_call *call, const char *user, struct factor_row *ret_factor);

/* These three are for transactions. A user without a row is no error. */
int factor_put(struct cell_call *call, struct factor_row factor);
int factor_reseal(struct cell_call *call, const char *user);
int factor_delete(struct cell_call *call, const char *user);

/*
 * Use up CODE, if USER has a factor. Call it after the first proof, and outside of
 * transactions. CELL_INVALID_ARGUMENT: CODE is "". CELL_PERMISSION_DENIED: it is wrong or
 * used. CELL_RESOURCE_EXHAUSTED comes with the header retry-after.
 */
int factor_prove(struct auth *auth, struct cell_call *call, const struct user_row *user,
		 const char *code);

/* Delete the recovery codes of all users. */
int recovery_void_all(struct cell_call *call);

/* ---- enrol.c ---- */

/* The service Factor of proto/auth.proto. */
extern const struct auth_factor_handlers factor_handlers;
int factor_serve(struct auth *auth, struct cell_call *call);

int factor_status(struct cell_call *call, const struct user_row *user,
		  struct auth_factor_status *out);

/* The key that the login of IN has yet to confirm. Errors as ConfirmFactor. */
int factor_pending(struct auth *auth, struct cell_call *call,
		   const struct auth_factor_proof *in, struct auth_factor_key *out);

/* ---- demand.c ---- */

/* Whether the owner lets users add factors. */
int factors_are_enabled(struct cell_call *call, bool *ret_is_enabled);

/* Take from GRANTS those that demand a factor. Note that in *WITHHELD. */
int grants_withhold(struct cell_call *call, struct grants *grants, struct withheld *withheld);

/* grants_expand(), but unless the user HAS_FACTOR, also grants_withhold(). */
int grants_in_force(struct cell_call *call, struct grants *grants, bool has_factor,
		    struct withheld *withheld);

/* Also set `needs_factor` of WHO if a role of a program would give one of the demands. */
int program_roles_check(struct cell_call *call, struct identity *who);

/* Look for a node that knows no factors, in a task. Never waits. */
void demands_watch(struct auth *auth);

/* For the health: what that has found, or NULL. */
const char *demands_trouble(const struct auth *auth);

/* The handlers of the service Auth. */
int on_get_factor_settings(struct cell_call *call, void *self, const struct auth_done *in,
			   struct auth_factor_settings *out);
int on_change_factor_settings(struct cell_call *call, void *self,
			      const struct auth_factor_change *in,
			      struct auth_factor_settings *out);
int on_reset_factor(struct cell_call *call, void *self, const struct auth_name *in,
		    struct auth_outcome *out);
