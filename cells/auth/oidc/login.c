/* The routes of proto/oidc.proto: the code flow with PKCE. */
#include "inside.h"

#include "../users/users.h"
#include "account.h"
#include "flow.h"
#include "github.h"
#include "tenant.h"

#include "egress.cell.h"
#include "oidc.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/url.h>
#include <sodium.h>

#define out_of_memory(call) no_memory(cell_error_slot(call), "a login")

/* One request of a browser. */
struct visit {
	struct issuer *issuer;
	const struct oidc_settings *settings;
	struct browser browser;
	const char *callback; /* our URL for this issuer */
	struct flow flow;
};

/* Add BEFORE, and then VALUE as a form has it. */
static void form_add(struct strbuf *form, const char *before, const char *value)
{
	strbuf_put(form, "%s", before);
	url_escape(form, value, "");
}

/* The door shows only texts of cell_refuse(). The browser may also see those of pure code. */
static int error_show(struct cell_call *call, int err)
{
	const struct cell_error why = *cell_error(call);

	return err == CELL_UNAUTHENTICATED || err == CELL_INVALID_ARGUMENT
		       ? cell_refuse(call, err, "%s", why.text)
		       : err;
}

/* The client chooses HOST. That is safe, as an issuer redirects only to URLs that it knows.
 */
static int visit_begin(struct visit *visit, struct auth *auth, struct cell_call *call,
		       const char *name, const char *scheme, const char *host)
{
	int err = caller_must_be_door(auth, call);

	if (err)
		return err;
	for (size_t i = 0; i < auth->oidc->n_issuers; i++)
		if (strcmp(auth->oidc->issuers[i].settings->name, name) == 0)
			visit->issuer = &auth->oidc->issuers[i];
	if (!visit->issuer)
		return oidc_refuse_unknown(auth->oidc, call, CELL_NOT_FOUND, name);
	visit->settings = visit->issuer->settings;
	if (!visit->settings->client_id)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "[%s] of oidc.conf has no 'client-id'", name);
	visit->browser.is_https = strcmp(scheme, "https") == 0;
	visit->callback = cell_arena_printf(cell_arena(call), "%s://%s/auth/oidc/%s/callback",
					    scheme, host, name);
	return visit->callback ? issuer_discover(call, visit->issuer) : out_of_memory(call);
}

static int start(struct cell_call *call, void *self, const struct oidc_departure *in,
		 struct oidc_redirect *out)
{
	struct visit visit = { .browser = { in->cookies, in->n_cookies, false } };
	struct strbuf url = strbuf_new(cell_arena(call));
	uint8_t random[FLOW_RANDOM_BYTES];
	const char *endpoint;
	int err = visit_begin(&visit, self, call, in->issuer, in->scheme, in->host);

	randombytes_buf(random, sizeof random);
	err = err
		      ?: flow_begin(&visit.flow, &visit.browser, in->issuer,
				    *in->next ? in->next : "/", random, cell_arena(call),
				    cell_error_slot(call));
	if (err)
		return error_show(call, err);
	endpoint = jose_text(visit.issuer->discovery, "authorization_endpoint");
	strbuf_put(&url, "%s%cresponse_type=code&code_challenge_method=S256", endpoint,
		   strchr(endpoint, '?') ? '&' : '?');
	form_add(&url, "&client_id=", visit.settings->client_id);
	form_add(&url, "&redirect_uri=", visit.callback);
	form_add(&url,
		 "&scope=", visit.settings->kind == OIDC_GITHUB ? GITHUB_SCOPE : "openid");
	if (visit.settings->scopes)
		form_add(&url, "%20", visit.settings->scopes);
	form_add(&url, "&state=", visit.flow.state);
	form_add(&url, "&nonce=", visit.flow.nonce);
	form_add(&url, "&code_challenge=", visit.flow.challenge);
	*out = (struct oidc_redirect){ .location = strbuf_text(&url),
				       .n_cookies = visit.flow.n_cookies,
				       .cookies = visit.flow.cookies,
				       .cache = "no-store" };
	return out->location ? 0 : out_of_memory(call);
}

/* The value of Authorization, by RFC 6749, section 2.3.1. NULL without memory. */
static const char *basic_print(struct cell_arena *arena, const char *id, const char *secret)
{
	struct strbuf pair = strbuf_new(arena);
	size_t size;
	char *text;

	form_add(&pair, "", id);
	form_add(&pair, ":", secret);
	size = sodium_base64_encoded_len(pair.len, sodium_base64_VARIANT_ORIGINAL);
	text = strbuf_text(&pair) ? cell_arena_alloc(arena, size) : NULL;
	if (!text)
		return NULL;
	(void)sodium_bin2base64(text, size, (const uint8_t *)pair.text, pair.len,
				sodium_base64_VARIANT_ORIGINAL);
	return cell_arena_printf(arena, "Basic %s", text);
}

/* Trade CODE for tokens. Returns as issuer_ask(). */
static int code_send(struct cell_call *call, const struct visit *visit, const char *code,
		     const char *secret, json_t **ret_reply)
{
	const json_t *discovery = visit->issuer->discovery;
	const json_t *ways =
		json_object_get(discovery, "token_endpoint_auth_methods_supported");
	bool is_basic = secret && (!ways || jose_has(ways, "client_secret_basic"));
	struct cell_arena *arena = cell_arena(call);
	const struct egress_header headers[] = {
		{ "Accept", "application/json" },
		{ "Content-Type", "application/x-www-form-urlencoded" },
		{ "Authorization",
		  is_basic ? basic_print(arena, visit->settings->client_id, secret) : "" },
	};
	const char *url = cell_arena_strdup(arena, jose_text(discovery, "token_endpoint"));
	struct strbuf form = strbuf_new(arena);

	form_add(&form, "grant_type=authorization_code&code=", code);
	form_add(&form, "&redirect_uri=", visit->callback);
	form_add(&form, "&code_verifier=", visit->flow.verifier);
	if (!is_basic)
		form_add(&form, "&client_id=", visit->settings->client_id);
	if (!is_basic && secret)
		form_add(&form, "&client_secret=", secret);
	if (!url || !headers[2].value || !strbuf_text(&form))
		return out_of_memory(call);
	return issuer_ask(call,
			  (struct egress_request){ .url = url,
						   .headers = headers,
						   .n_headers = is_basic ? 3 : 2,
						   .body = (const uint8_t *)form.text,
						   .n_body = form.len },
			  ret_reply);
}

/* The same. It asks the cell secret each time, so a new client secret needs no restart. */
static int code_trade(struct cell_call *call, const struct visit *visit, const char *code,
		      json_t **ret_reply)
{
	const char *name = visit->settings->client_secret_name, *text;
	struct secret_value secret;

	if (!name)
		return code_send(call, visit, code, visit->settings->client_secret,
				 ret_reply);
	if (secret_get(call, &(struct secret_name){ name }, &secret) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "no client secret");
	text = cell_arena_strndup(cell_arena(call), (const char *)secret.value,
				  secret.n_value);
	return text ? code_send(call, visit, code, text, ret_reply) : out_of_memory(call);
}

/* Judge the token endpoint's answer. What only the node's owner can mend goes to the health.
 */
static int trade_judge(struct cell_call *call, struct issuer *issuer, int status,
		       const json_t *reply)
{
	const char *error = jose_text(reply, "error");

	if (status == CELL_UNAVAILABLE && !cell_call_is_cancelled(call))
		issuer->client_trouble = *cell_error(call);
	else if (status < 0)
		return status;
	else if (strcmp(error, "invalid_client") == 0 ||
		 strcmp(error, "unauthorized_client") == 0 ||
		 strcmp(error, "incorrect_client_credentials") == 0)
		(void)cell_fail(&issuer->client_trouble, CELL_UNAVAILABLE,
				"it refuses the client; check 'client-id' and "
				"'client-secret' in oidc.conf");
	else if (status != 200 || *error) /* GitHub refuses with 200 */
		return cell_refuse(call,
				   status >= 500 ? CELL_UNAVAILABLE : CELL_UNAUTHENTICATED,
				   "the issuer refuses the code with %d '%s'; log in again",
				   status, inifile_show(error).text);
	else
		issuer->client_trouble.code = 0;
	return issuer->client_trouble.code ? issuer_unavailable(call, issuer) : 0;
}

/* RFC 9207: an answer that names its issuer cannot be passed off as another's. */
static int arrival_check(struct cell_call *call, const struct visit *visit,
			 const struct oidc_arrival *in)
{
	bool must_name = json_is_true(
		json_object_get(visit->issuer->discovery,
				"authorization_response_iss_parameter_supported"));

	if (*in->error || !*in->code)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "the issuer refuses the login: '%s'",
				   inifile_show(in->error).text);
	if ((must_name || *in->iss) && strcmp(in->iss, visit->settings->url) != 0 &&
	    !tenant_find(visit->settings, in->iss))
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "the answer is from another issuer");
	return 0;
}

static int session_make(struct auth *auth, struct cell_call *call, const struct visit *visit,
			const struct oidc_arrival *in, const char **ret_cookie)
{
	json_auto_t *reply = NULL;
	struct account account;
	int status = code_trade(call, visit, in->code, &reply);
	int err = trade_judge(call, visit->issuer, status, reply);

	if (err)
		return err;
	err = account_read(auth, call, visit->issuer, reply, visit->flow.nonce, &account);
	if (err)
		return err;
	return users_cookie_open(auth, call, account.user, account.roles, account.has_factor,
				 account.profile, visit->settings->session_ns / 1000000,
				 in->address, in->scheme, ret_cookie);
}

static int finish(struct cell_call *call, void *self, const struct oidc_arrival *in,
		  struct oidc_redirect *out)
{
	struct visit visit = { .browser = { in->cookies, in->n_cookies, false } };
	const char *cookie = NULL;
	int err = visit_begin(&visit, self, call, in->issuer, in->scheme, in->host);

	err = err
		      ?: flow_resume(&visit.flow, &visit.browser, in->issuer, in->state,
				     cell_arena(call), cell_error_slot(call));
	err = err ?: arrival_check(call, &visit, in);
	err = err ?: session_make(self, call, &visit, in, &cookie);
	if (err) {
		oidc_refusal_log(self, call, "login_refused");
		return error_show(call, err);
	}
	*out = (struct oidc_redirect){ .location = visit.flow.next, .cache = "no-store" };
	return cell_append(call, out->n_cookies, out->cookies, cookie)
		       ?: cell_append(call, out->n_cookies, out->cookies,
				      visit.flow.cookies[0]);
}

int oidc_login_serve(struct auth *auth, struct cell_call *call)
{
	static const struct oidc_handlers handlers = { .start = start, .finish = finish };

	return cell_serve(call, &oidc_service, &handlers, auth);
}
