/* The pages of a user who is logged in: a new address, and the second factor. */
#include "inside.h"

#include "../factor/factor.h"
#include "url.h"

#include <cell/internal/strbuf.h>
#include <string.h>

/* A visitor without a login gets a location in the reply, and comes back after the login. */
static int visitor_find(struct page *page, struct cell_call *call, struct user_row *ret_user)
{
	struct cell_arena *arena = cell_arena(call);
	const char *back, *query = NULL;
	struct identity who;
	int err =
		own_user_find(page->visit.auth, call, "", page->form->cookie, &who, ret_user);

	if (err != CELL_UNAUTHENTICATED)
		return err;
	back = cell_arena_printf(arena, "/auth/pages/%s%s", page->form->page,
				 page->values[VALUE_QUERY]);
	if (back)
		query = next_query(arena, back);
	if (query)
		page->reply->location =
			cell_arena_printf(arena, "/auth/pages/login%s", query);
	return page->reply->location ? err : out_of_memory(call);
}

int email_page(struct page *page, struct cell_call *call)
{
	const struct signup_form *form = page->form;
	const struct signup_email_change request = { .authorization = "",
						     .cookie = form->cookie,
						     .email = form->email,
						     .password = form->password,
						     .code = form->code,
						     .client = form->client };
	struct user_row user;
	int err = visitor_find(page, call, &user);

	if (err)
		return err;
	page->shown = TEMPLATE_EMAIL;
	if (!page->is_post)
		return 0;
	err = address_change_begin(&page->visit, call, &request);
	if (!err)
		page->shown = TEMPLATE_SENT;
	return err;
}

/* ---- the steps of the page `factor` ---- */

static void key_show(struct page *page, const struct auth_factor_key *key)
{
	page->shown = TEMPLATE_FACTOR_KEY;
	page->values[VALUE_KEY] = key->secret;
	page->values[VALUE_LINK] = key->uri;
}

static int codes_show(struct page *page, struct cell_call *call, const char *const *codes,
		      size_t n)
{
	struct strbuf text = strbuf_new(cell_arena(call));

	for (size_t i = 0; i < n; i++)
		strbuf_put(&text, "%s\n", codes[i]);
	page->shown = TEMPLATE_FACTOR_CODES;
	page->values[VALUE_CODES] = strbuf_text(&text);
	return page->values[VALUE_CODES] ? 0 : out_of_memory(call);
}

static int begin_step(struct page *page, struct cell_call *call,
		      const struct auth_factor_proof *in)
{
	struct auth_factor_key key;
	int err = factor_handlers.begin_factor(call, page->visit.auth, in, &key);

	if (!err)
		key_show(page, &key);
	return err;
}

static int confirm_step(struct page *page, struct cell_call *call,
			const struct auth_factor_proof *in)
{
	struct auth_factor_session session;
	struct auth_factor_key key;
	int err = factor_pending(page->visit.auth, call, in, &key);

	if (err)
		return err;
	key_show(page, &key);
	err = factor_handlers.confirm_factor(call, page->visit.auth, in, &session);
	if (err)
		return err;
	page->reply->set_cookie = session.set_cookie;
	return codes_show(page, call, session.recovery_codes, session.n_recovery_codes);
}

static int recovery_step(struct page *page, struct cell_call *call,
			 const struct auth_factor_proof *in)
{
	struct auth_recovery_codes codes;

	return factor_handlers.renew_recovery(call, page->visit.auth, in, &codes)
		       ?: codes_show(page, call, codes.recovery_codes,
				     codes.n_recovery_codes);
}

static int remove_step(struct page *page, struct cell_call *call,
		       const struct auth_factor_proof *in)
{
	int err = factor_handlers.remove_factor(call, page->visit.auth, in,
						&(struct auth_done){ 0 });

	if (!err)
		page->reply->location = page->values[VALUE_NEXT];
	return err;
}

int factor_page(struct page *page, struct cell_call *call)
{
	const struct signup_form *form = page->form;
	const struct auth_factor_proof proof = { .authorization = "",
						 .cookie = form->cookie,
						 .password = form->password,
						 .code = form->code,
						 .address = form->client,
						 .scheme = form->scheme,
						 .host = page->visit.host };
	struct auth_factor_status status;
	struct user_row user;
	int err = visitor_find(page, call, &user) ?: factor_status(call, &user, &status);

	if (err)
		return err;
	page->shown = status.enabled ? TEMPLATE_FACTOR : TEMPLATE_FACTOR_ADD;
	page->values[VALUE_NEXT] = *form->next ? form->next : "/";
	page->values[VALUE_CODES] =
		cell_arena_printf(cell_arena(call), "%u", status.recovery_codes_left);
	if (!page->values[VALUE_CODES])
		return out_of_memory(call);
	if (!page->is_post)
		return 0;
	if (strcmp(form->step, "begin") == 0)
		return begin_step(page, call, &proof);
	if (strcmp(form->step, "confirm") == 0)
		return confirm_step(page, call, &proof);
	if (strcmp(form->step, "recovery") == 0)
		return recovery_step(page, call, &proof);
	if (strcmp(form->step, "remove") == 0)
		return remove_step(page, call, &proof);
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "step must be begin, confirm, recovery or remove");
}
