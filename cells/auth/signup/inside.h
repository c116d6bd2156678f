/* For the files of this folder. All functions wait, and their results live in the call. */
#pragma once

#include "../users/inside.h"
#include "signup.h"
#include "template.h"

#include "signup.cell.h"

/* Stored. */
enum purpose { PURPOSE_SIGNUP, PURPOSE_RESET, PURPOSE_LOGIN, PURPOSES };

struct signup {
	uint64_t client_full_ns[BRAKE_SLOTS], node_full_ns; /* buckets of bucket.h */
	uint32_t mails_per_hour; /* the limit that node_full_ns counts for */
	struct cell_error trouble;
	uint64_t trouble_ms;
};

/* A request from the web. */
struct visit {
	struct auth *auth;
	struct signup_row settings;
	const char *host; /* of the settings' URL */
};

extern const struct signup_handlers settings_handlers;
extern const struct signup_pages_handlers pages_handlers;

/* ---- settings.c ---- */

/* Check the caller, and read the settings. CELL_NOT_FOUND: sign-up is off. */
int visit_begin(struct visit *ret_visit, struct auth *auth, struct cell_call *call);

/* CELL_PERMISSION_DENIED unless new accounts are allowed. */
int signup_must_be_open(const struct visit *visit, struct cell_call *call);

/* The owner's text, or the default. */
const char *template_text(const struct signup_row *settings, enum template_id id);

/* ---- send.c ---- */

/* CELL_INVALID_ARGUMENT unless NEXT is "" or a path of this site. */
int next_check(struct cell_call *call, const char *next);

/* Store a link, and mail it. It does not read IN's purpose. Errors as SendLink. */
int link_send(const struct visit *visit, struct cell_call *call, enum purpose purpose,
	      const struct signup_link_request *in);

/* ---- confirm.c ---- */

/* A random name for a new account. NULL without memory. */
const char *name_draw(struct cell_call *call);

/* A good link, and the effect that its use would have now. */
struct checked_link {
	struct link_row row;
	enum purpose action;
	struct user_row user; /* zeros if the action is PURPOSE_SIGNUP */
};

/* Errors as CheckLink and ConfirmLink. */
int link_check(const struct visit *visit, struct cell_call *call, const char *token,
	       struct checked_link *ret_link);
int link_confirm(const struct visit *visit, struct cell_call *call,
		 const struct checked_link *link, const struct signup_confirmation *in,
		 struct signup_session *out);
