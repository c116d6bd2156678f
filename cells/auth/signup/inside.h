/* For the files of this folder. All functions wait, and their results live in the call. */
#pragma once

#include "../users/inside.h"
#include "signup.h"
#include "template.h"

#include "signup.cell.h"

/* Stored. */
enum purpose { PURPOSE_SIGNUP, PURPOSE_RESET, PURPOSE_LOGIN, PURPOSE_EMAIL };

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

/* The same for any caller. */
int visit_read(struct visit *ret_visit, struct auth *auth, struct cell_call *call);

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

/* Give LINK the address TEXT, and then do the same with it. CLIENT is the visitor's address.
 */
int link_send_to(const struct visit *visit, struct cell_call *call, struct link_row link,
		 const char *text, const char *client);

/* Mail the notice ID to the address TO, or with NULL to USER's. The health shows a failure.
 */
void notice_send(struct auth *auth, struct cell_call *call, enum template_id id,
		 const char *user, const char *to);

/* ---- confirm.c ---- */

/* A random name for a new account. NULL without memory. */
const char *name_draw(struct cell_call *call);

/* A good link, and the effect that its use would have now. */
struct checked_link {
	struct link_row row;
	enum purpose action;
	struct user_row user; /* zeros if the action is PURPOSE_SIGNUP */
};

/* A mailbox is one factor. A link for a new address opens no session. */
static inline bool link_needs_code(const struct checked_link *link)
{
	return link->user.has_factor && link->action != PURPOSE_EMAIL;
}

/* Errors as CheckLink and ConfirmLink. */
int link_check(const struct visit *visit, struct cell_call *call, const char *token,
	       struct checked_link *ret_link);
int link_confirm(const struct visit *visit, struct cell_call *call,
		 const struct checked_link *link, const struct signup_confirmation *in,
		 struct signup_session *out);

/* ---- address.c ---- */

/* Errors as ChangeEmail. */
int address_change_begin(const struct visit *visit, struct cell_call *call,
			 const struct signup_email_change *in);

/* The user who has asked for the LINK of PURPOSE_EMAIL, or CELL_UNAUTHENTICATED. */
int address_change_user(struct cell_call *call, const struct link_row *link,
			struct user_row *ret_user);

int address_change_confirm(const struct visit *visit, struct cell_call *call,
			   const struct checked_link *link,
			   const struct signup_confirmation *in);

/* ---- pages.c and account_pages.c ---- */

/* One request for a page. A handler sets the reply's location, or the template to show. */
struct page {
	struct visit visit;
	const struct signup_form *form;
	bool is_post;
	enum template_id shown;
	const char *values[VALUES];
	struct signup_page *reply;
};

int email_page(struct page *page, struct cell_call *call);
int factor_page(struct page *page, struct cell_call *call);
