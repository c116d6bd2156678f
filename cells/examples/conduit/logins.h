/*
 * A login lasts a day. Its tokens have a subject of their own, "PERSON.BEGAN", so that one
 * login can end while another goes on. Each function returns 0, or the error of a call.
 */
#pragma once

#include <cell/cell.h>

/* Begin a login of the person, and make its token. */
int logins_add(struct cell_call *call, int64_t person_id, const char **ret_token);

/* Make another token of the caller's login. */
int logins_continue(struct cell_call *call, const char **ret_token);

/* End all of the caller's logins but this one. */
int logins_end_others(struct cell_call *call);
