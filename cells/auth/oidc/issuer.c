/* One task fetches, and all calls that need its result wait for it. No timer runs. */
#include "issuer.h"

#include "egress.cell.h"
#include "github.h"
#include "tenant.h"

#include <cell/cell.h>
#include <cell/context.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

#define REPLY_MAX_BYTES (256 << 10)
#define REQUEST_MS      10000
/* A call waits so long for a key that we lack, and so long for news of an old one. */
#define NEEDED_MS 10000
#define WANTED_MS 1000
#define LEEWAY_S  30

struct waiter {
	struct list link;
	struct cell_event event;
};

static uint64_t now_ns(void)
{
	/* Keys also age while the machine sleeps. */
	return clock_ns(CLOCK_BOOTTIME);
}

/* egress tells a cell's author to change the manifest. Ours is changed by an override. */
static int egress_fail(struct cell_call *call)
{
	const struct cell_error why = *cell_error(call);
	const char *line = strstr(why.text, "\"hosts = ");

	if (why.code != CELL_PERMISSION_DENIED || !line)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", why.text);
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"auth may not reach it; add \"%.*s\" under [sandbox] of "
		"auth.cell.d/oidc.conf beside node.conf, and run `cell retire auth`",
		(int)strcspn(line + 1, "\""), line + 1);
}

int issuer_ask(struct cell_call *call, struct egress_request request, json_t **ret_body)
{
	struct egress_hidden_reply out;

	request.limit_bytes = REPLY_MAX_BYTES;
	/* `cell spy` must show neither the client secret nor the issuer's tokens. */
	if (egress_fetch_hidden(cell_within_ms(call, REQUEST_MS),
				&(struct egress_hidden_request){ &request }, &out) < 0)
		return egress_fail(call);
	if (!out.reply)
		return cell_refuse(call, CELL_UNAVAILABLE, "egress has sent no reply");
	*ret_body = jose_json_parse(out.reply->body, out.reply->n_body);
	return (int)out.reply->status;
}

int issuer_get(struct cell_call *call, const char *url, const char *token, json_t **ret_body)
{
	const struct egress_header headers[] = {
		{ "Accept", "application/json" },
		{ "Authorization", cell_arena_printf(cell_arena(call), "Bearer %s", token) },
	};

	if (!url || !headers[1].value)
		return cell_refuse(call, CELL_UNAVAILABLE, "no memory for a request");
	return issuer_ask(call,
			  (struct egress_request){
				  .url = url, .headers = headers, .n_headers = 2 },
			  ret_body);
}

static int document_get(struct cell_call *call, const char *url, json_t **ret_document)
{
	static const struct egress_header accept = { "Accept", "application/json" };
	json_auto_t *document = NULL;
	int status = issuer_ask(call,
				(struct egress_request){
					.url = url, .headers = &accept, .n_headers = 1 },
				&document);

	if (status < 0)
		return status;
	if (status != 200 || !json_is_object(document))
		return cell_refuse(call, CELL_UNAVAILABLE, "%s answers %d%s", url, status,
				   status == 200   ? ", but not with JSON"
				   : status == 404 ? "; check 'issuer' in oidc.conf"
						   : "");
	*ret_document = cell_steal(&document);
	return 0;
}

/* NAME is the `issuer` of the discovery document. */
static int name_check(struct cell_call *call, const struct oidc_settings *settings,
		      const char *name)
{
	char shown[160];

	if (settings->n_tenants && tenant_has_issuer(settings, TENANT_ANY, name))
		return 0;
	if (!settings->n_tenants && strcmp(name, settings->url) == 0)
		return 0;
	if (!settings->n_tenants && strstr(name, TENANT_ANY))
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"it has many tenants; list yours as 'tenants' in oidc.conf");
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "it calls itself '%s'; 'issuer' in oidc.conf must be exactly that",
			   cell_log_quote(shown, sizeof shown, name));
}

static int discovery_get(struct cell_call *call, const struct oidc_settings *settings,
			 json_t **ret_document)
{
	static const char *const endpoints[] = { "jwks_uri", "authorization_endpoint",
						 "token_endpoint" };
	const char *url =
		cell_arena_printf(cell_arena(call), "%s%s.well-known/openid-configuration",
				  settings->url, len_before(settings->url, "/") ? "" : "/");
	json_auto_t *document = NULL;
	int r = url ? document_get(call, url, &document)
		    : no_memory(cell_error_slot(call), "a URL");

	if (r < 0)
		return r;
	r = name_check(call, settings, jose_text(document, "issuer"));
	if (r < 0)
		return r;
	for (size_t i = 0; i < (settings->client_id ? 3 : 1); i++)
		if (!oidc_url_is_safe(jose_text(document, endpoints[i])))
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "its discovery document has no https:// URL as %s",
					   endpoints[i]);
	*ret_document = cell_steal(&document);
	return 0;
}

static int fetch(struct cell_call *call, struct issuer *issuer)
{
	json_auto_t *discovery = NULL, *jwks = NULL;
	int r = discovery_get(call, issuer->settings, &discovery)
			?: document_get(call, jose_text(discovery, "jwks_uri"), &jwks)
			?: keyring_fill(&issuer->ring, jwks, now_ns(), cell_error_slot(call));

	if (r < 0)
		return r;
	json_decref(issuer->discovery);
	issuer->discovery = cell_steal(&discovery);
	return 0;
}

static void fetch_run(struct cell_call *call, void *userdata)
{
	struct issuer *issuer = userdata;
	char shown[2 * CELL_ERROR_TEXT_MAX];
	struct waiter *waiter;

	if (fetch(call, issuer) == 0) {
		if (issuer->trouble.code)
			cell_log(CELL_LOG_INFO, "oidc", "issuer_back", "issuer=%s",
				 issuer->settings->name);
		issuer->trouble = (struct cell_error){ 0 };
	} else {
		if (!issuer->trouble.code && !cell_call_is_cancelled(call))
			cell_log(CELL_LOG_WARN, "oidc", "issuer_lost",
				 "issuer=%s reason=\"%s\"", issuer->settings->name,
				 cell_log_quote(shown, sizeof shown, cell_error(call)->text));
		issuer->trouble = *cell_error(call);
		keyring_fail(&issuer->ring, now_ns());
	}
	issuer->is_fetching = false;
	list_walk(waiter, &issuer->waiters, struct waiter, link)
		cell_event_set(&waiter->event);
}

static void fetch_start(struct issuer *issuer, bool lacks_key)
{
	/* GitHub has no keys for us, and its endpoints are known. */
	if (issuer->settings->kind == OIDC_GITHUB) {
		if (!issuer->discovery)
			issuer->discovery = github_discovery(issuer->settings);
		return;
	}
	if (issuer->is_fetching || !keyring_is_due(&issuer->ring, lacks_key, now_ns()))
		return;
	issuer->is_fetching = true;
	if (cell_spawn_task(issuer->root, fetch_run, issuer) < 0)
		issuer->is_fetching = false;
}

/* Whether a fetch was running, and has ended within MS. */
static bool fetch_wait(struct cell_call *call, struct issuer *issuer, uint64_t ms)
{
	struct waiter waiter = { 0 };
	int r;

	if (!issuer->is_fetching)
		return false;
	list_append(&issuer->waiters, &waiter.link);
	r = cell_event_wait(cell_within_ms(call, ms), &waiter.event);
	list_unlink(&waiter.link);
	return r == 0;
}

int issuer_unavailable(struct cell_call *call, const struct issuer *issuer)
{
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the issuer '%s' is not available; see `cell health auth`",
			   issuer->settings->name);
}

void issuer_init(struct issuer *issuer, const struct oidc_settings *settings,
		 struct cell_call *root)
{
	*issuer = (struct issuer){ .settings = settings, .root = root };
	list_init(&issuer->waiters);
	issuer_refresh(issuer);
}

void issuer_deinit(struct issuer *issuer)
{
	json_decref(cell_steal(&issuer->discovery));
}

void issuer_refresh(struct issuer *issuer)
{
	fetch_start(issuer, false);
}

int issuer_discover(struct cell_call *call, struct issuer *issuer)
{
	issuer_refresh(issuer);
	if (!issuer->discovery)
		(void)fetch_wait(call, issuer, NEEDED_MS);
	return issuer->discovery ? 0 : issuer_unavailable(call, issuer);
}

/* Whether TOKEN names ISSUER, or a listed tenant of it for which KEY may sign. */
static bool is_named(const struct issuer *issuer, const struct jose_token *token,
		     const struct jose_key *key)
{
	const struct oidc_settings *settings = issuer->settings;
	const char *signs_for = issuer->ring.issuers[key - issuer->ring.keys];
	const char *tenant = tenant_find(settings, token->issuer);

	if (!settings->n_tenants)
		return strcmp(token->issuer, settings->url) == 0;
	if (!tenant || strcmp(jose_text(token->claims, "tid"), tenant) != 0)
		return false;
	return tenant_has_issuer(settings, TENANT_ANY, signs_for) ||
	       tenant_has_issuer(settings, tenant, signs_for);
}

static int token_verify(struct cell_call *call, const struct issuer *issuer,
			const struct jose_token *token, const struct jose_key *key,
			struct jose_demands demands)
{
	demands.issuer = issuer->settings->url;
	demands.now_s = (int64_t)clock_ms(CLOCK_REALTIME) / 1000;
	demands.leeway_s = LEEWAY_S;
	if (is_named(issuer, token, key))
		demands.issuer = token->issuer;
	else if (issuer->settings->n_tenants)
		return cell_refuse(
			call, CELL_UNAUTHENTICATED,
			"the tenant '%s' is not listed, or has not issued the token",
			inifile_show(jose_text(token->claims, "tid")).text);
	return jose_token_verify(token, key, &demands, cell_error_slot(call));
}

bool issuer_has_signed(const struct issuer *issuer, const struct jose_token *token)
{
	const struct jose_key *key = keyring_find(&issuer->ring, token, now_ns());

	return key && key->algorithm == token->algorithm && is_named(issuer, token, key) &&
	       jose_signature_is_good(token, key);
}

int issuer_verify(struct cell_call *call, struct issuer *issuer,
		  const struct jose_token *token, const char *claim, const char *audience)
{
	const struct jose_key *key = keyring_find(&issuer->ring, token, now_ns());
	bool is_old = now_ns() >= issuer->ring.fresh_until_ns, has_news = false;

	fetch_start(issuer, !key);
	if (!key || (is_old && !issuer->trouble.code)) {
		has_news = fetch_wait(call, issuer, key ? WANTED_MS : NEEDED_MS);
		key = keyring_find(&issuer->ring, token, now_ns());
	}
	if (key)
		return token_verify(call, issuer, token, key,
				    (struct jose_demands){ .audience = audience,
							   .audience_claim = claim });
	if (issuer->trouble.code || issuer->is_fetching || !issuer->discovery)
		return issuer_unavailable(call, issuer);
	if (has_news)
		keyring_miss(&issuer->ring, now_ns());
	return cell_refuse(call, CELL_UNAUTHENTICATED, "the issuer has no key '%s'",
			   inifile_show(token->key_id).text);
}
