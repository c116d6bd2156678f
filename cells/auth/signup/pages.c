/* The service Pages of proto/signup.proto. A GET changes nothing, as scanners open links. */
#include "inside.h"

#include "url.h"

#include <cell/origin.h>
#include <string.h>

static int address_page(struct page *page, struct cell_call *call, enum purpose purpose,
			enum template_id id)
{
	const struct signup_form *form = page->form;
	const struct signup_link_request request = { .email = form->email,
						     .next = form->next,
						     .client = form->client };
	int err = 0;

	if (purpose == PURPOSE_SIGNUP)
		err = signup_must_be_open(&page->visit, call);
	if (err)
		return err;
	page->shown = id;
	if (!page->is_post)
		return 0;
	err = link_send(&page->visit, call, purpose, &request);
	if (!err)
		page->shown = TEMPLATE_SENT;
	return err;
}

static int login_page(struct page *page, struct cell_call *call)
{
	const struct signup_form *form = page->form;
	const struct auth_login_request request = { .grant_type = "",
						    .username = form->email,
						    .password = form->password,
						    .code = form->code,
						    .address = form->client,
						    .scheme = form->scheme };
	struct auth_tokens tokens;
	int err;

	page->shown = TEMPLATE_LOGIN;
	if (!page->is_post)
		return 0;
	err = password_grant(page->visit.auth, call, &request, &tokens);
	/* With a name and a password, only the code can be missing. */
	if (*form->code || (err == CELL_INVALID_ARGUMENT && *form->email && *form->password))
		page->shown = TEMPLATE_LOGIN_CODE;
	if (err)
		return err;
	page->reply->set_cookie = tokens.set_cookie;
	page->reply->location = *form->next ? form->next : "/";
	return 0;
}

static int confirm_page(struct page *page, struct cell_call *call)
{
	static const enum template_id forms[] = {
		[PURPOSE_SIGNUP] = TEMPLATE_CONFIRM_SIGNUP,
		[PURPOSE_RESET] = TEMPLATE_CONFIRM_RESET,
		[PURPOSE_LOGIN] = TEMPLATE_CONFIRM_LOGIN,
		[PURPOSE_EMAIL] = TEMPLATE_CONFIRM_EMAIL,
	};
	static const enum template_id code_forms[] = {
		[PURPOSE_RESET] = TEMPLATE_CONFIRM_RESET_CODE,
		[PURPOSE_LOGIN] = TEMPLATE_CONFIRM_LOGIN_CODE,
	};
	const struct signup_form *form = page->form;
	const struct signup_confirmation request = { .token = form->token,
						     .password = form->password,
						     .name = form->name,
						     .code = form->code,
						     .client = form->client,
						     .scheme = form->scheme };
	struct signup_session session;
	struct checked_link link;
	int err = link_check(&page->visit, call, form->token, &link);

	if (err)
		return err;
	page->shown = link_needs_code(&link) ? code_forms[link.action] : forms[link.action];
	page->values[VALUE_EMAIL] = link.row.email;
	page->values[VALUE_TOKEN] = form->token;
	if (!page->is_post)
		return 0;
	err = link_confirm(&page->visit, call, &link, &request, &session);
	if (err == CELL_UNAUTHENTICATED)
		page->shown = TEMPLATE_ERROR;
	if (err)
		return err;
	page->reply->set_cookie = session.set_cookie;
	page->reply->location = session.next;
	return 0;
}

static int page_run(struct page *page, struct cell_call *call)
{
	const struct signup_form *form = page->form;
	int err = next_check(call, form->next);

	if (err)
		return err;
	page->values[VALUE_QUERY] = next_query(cell_arena(call), form->next);
	if (!page->values[VALUE_QUERY])
		return out_of_memory(call);
	if (strlen(form->email) <= PROFILE_EMAIL_MAX)
		page->values[VALUE_EMAIL] = form->email;
	if (strlen(form->name) <= PROFILE_NAME_MAX)
		page->values[VALUE_NAME] = form->name;

	if (strcmp(form->page, "signup") == 0)
		return address_page(page, call, PURPOSE_SIGNUP, TEMPLATE_SIGNUP);
	if (strcmp(form->page, "reset") == 0)
		return address_page(page, call, PURPOSE_RESET, TEMPLATE_RESET);
	if (strcmp(form->page, "link") == 0)
		return address_page(page, call, PURPOSE_LOGIN, TEMPLATE_LINK);
	if (strcmp(form->page, "login") == 0)
		return login_page(page, call);
	if (strcmp(form->page, "confirm") == 0)
		return confirm_page(page, call);
	if (strcmp(form->page, "email") == 0)
		return email_page(page, call);
	if (strcmp(form->page, "factor") == 0)
		return factor_page(page, call);
	return cell_refuse(call, CELL_NOT_FOUND, "there is no such page");
}

/* Not 401, which would need a challenge. */
static uint32_t status_of(int err)
{
	switch (err) {
	case CELL_UNAUTHENTICATED:
	case CELL_PERMISSION_DENIED: return 403;
	case CELL_NOT_FOUND: return 404;
	case CELL_ALREADY_EXISTS: return 409;
	case CELL_RESOURCE_EXHAUSTED: return 429;
	default: return 400;
	}
}

/* As at the front door, visitors see only the texts of our own refusals. */
static void error_show(struct page *page, struct cell_call *call, int err)
{
	char reason[2 * CELL_ERROR_TEXT_MAX];

	if (cell_error_origin(call, err) == CELL_ORIGIN_HANDLER) {
		page->reply->status = status_of(err);
		page->values[VALUE_ERROR] = cell_error(call)->text;
		return;
	}
	if (!cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "signup", "page_failed", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	page->reply->status = 503;
	page->values[VALUE_ERROR] = "the server has a problem; try again later";
}

static int page_serve(struct auth *auth, struct cell_call *call, bool is_post,
		      const struct signup_form *in, struct signup_page *out)
{
	struct page page = {
		.form = in, .is_post = is_post, .shown = TEMPLATE_ERROR, .reply = out
	};
	const struct signup_row *settings = &page.visit.settings;
	const char *html;
	int err = visit_begin(&page.visit, auth, call);

	if (err)
		return err;
	/* No Referer may carry a token. With no-referrer, our own forms would lose their
	 * Origin. */
	*out = (struct signup_page){ .content_type = "text/html; charset=utf-8",
				     .cache_control = "no-store",
				     .referrer_policy = "strict-origin",
				     .security_policy = "frame-ancestors 'none'" };
	page.values[VALUE_HOST] = page.visit.host;
	err = page_run(&page, call);
	if (err)
		error_show(&page, call, err);
	if (out->location) {
		out->status = 303;
		return 0;
	}
	html = template_fill_page(cell_arena(call), template_text(settings, TEMPLATE_LAYOUT),
				  template_text(settings, page.shown), page.values);
	if (!html)
		return out_of_memory(call);
	out->html = (const uint8_t *)html;
	out->n_html = strlen(html);
	return 0;
}

static int show_page(struct cell_call *call, void *self, const struct signup_form *in,
		     struct signup_page *out)
{
	return page_serve(self, call, false, in, out);
}

static int submit_page(struct cell_call *call, void *self, const struct signup_form *in,
		       struct signup_page *out)
{
	return page_serve(self, call, true, in, out);
}

const struct signup_pages_handlers pages_handlers = {
	.show_page = show_page,
	.submit_page = submit_page,
};
