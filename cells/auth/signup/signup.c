/* The service Links of proto/signup.proto: the routes for JSON. */
#include "inside.h"

#include <stdlib.h>
#include <string.h>

static const char *const purposes[] = {
	[PURPOSE_SIGNUP] = "signup",
	[PURPOSE_RESET] = "reset",
	[PURPOSE_LOGIN] = "login",
	[PURPOSE_EMAIL] = "email",
};

static int send_link(struct cell_call *call, void *self, const struct signup_link_request *in)
{
	struct visit visit;
	int err = visit_begin(&visit, self, call);

	if (err)
		return err;
	for (enum purpose purpose = 0; purpose <= PURPOSE_LOGIN; purpose++)
		if (strcmp(in->purpose, purposes[purpose]) == 0)
			return link_send(&visit, call, purpose, in);
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "purpose must be signup, reset or login");
}

static int change_email(struct cell_call *call, void *self,
			const struct signup_email_change *in)
{
	struct visit visit;

	return visit_begin(&visit, self, call) ?: address_change_begin(&visit, call, in);
}

static int check_link(struct cell_call *call, void *self, const struct signup_token *in,
		      struct signup_link_info *out)
{
	struct checked_link link;
	struct visit visit;
	int err = visit_begin(&visit, self, call);

	if (err)
		return err;
	err = link_check(&visit, call, in->token, &link);
	if (err)
		return err;
	out->action = purposes[link.action];
	out->email = link.row.email;
	out->has_needs_code = out->needs_code = link_needs_code(&link);
	return 0;
}

static int confirm_link(struct cell_call *call, void *self,
			const struct signup_confirmation *in, struct signup_session *out)
{
	struct checked_link link;
	struct visit visit;
	int err = visit_begin(&visit, self, call);

	if (err)
		return err;
	err = link_check(&visit, call, in->token, &link);
	if (err)
		return err;
	return link_confirm(&visit, call, &link, in, out);
}

int signup_open(struct auth *auth, struct cell_call *call)
{
	static const struct signup_links_handlers links_handlers = {
		.send_link = send_link,
		.change_email = change_email,
		.check_link = check_link,
		.confirm_link = confirm_link,
	};
	int err;

	auth->signup = calloc(1, sizeof *auth->signup);
	if (!auth->signup)
		return out_of_memory(call);
	err = cell_serve(call, &signup_service, &settings_handlers, auth);
	if (err)
		return err;
	err = cell_serve(call, &signup_links_service, &links_handlers, auth);
	if (err)
		return err;
	return cell_serve(call, &signup_pages_service, &pages_handlers, auth);
}

void signup_close(struct auth *auth)
{
	free(auth->signup);
}
