#include "inside.h"

#include "../factor/factor.h"
#include "../revoke.h"
#include "../users/users.h"
#include "claims.h"
#include "tenant.h"

#include <cell/cell.h>
#include <cell/internal/bucket.h>
#include <cell/internal/clock.h>
#include <cell/internal/file.h>
#include <cell/internal/memory.h>
#include <cell/internal/state.h>
#include <inttypes.h>
#include <unistd.h>

/* Anybody can cause a refusal. The log gets so many at once, and then one a second. */
#define LOG_COST_NS UINT64_C(1000000000)
#define LOG_BURST   20
/* The health tells so long of a token that lacked a claim. */
#define CLAIM_TROUBLE_MS (10 * 60 * 1000)

static int conf_load(struct oidc_conf *conf, struct cell_arena *arena, struct cell_error *err)
{
	const char *path =
		cell_arena_printf(arena, "%s/oidc.conf", cell_state_folder() ?: ".");
	char *text = cell_arena_alloc(arena, CONF_TEXT_MAX);
	ssize_t len = path && text ? file_read_text(path, text, CONF_TEXT_MAX) : -ENOMEM;

	/* A link that leads out of the sandbox must not count as "no settings". */
	if (len == -ENOENT && readlink(path, text, CONF_TEXT_MAX) < 0)
		return 0;
	if (len == CONF_TEXT_MAX - 1)
		len = -EFBIG;
	if (len < 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "%s: %s", path ?: "oidc.conf",
				 strerror((int)-len));
	return oidc_conf_parse(conf, path, text, (size_t)len, arena, err);
}

int oidc_open(struct auth *auth, struct cell_call *call)
{
	struct oidc *oidc = auth->oidc = calloc(1, sizeof *oidc);
	struct oidc_conf conf = { 0 };
	char shown[2 * CELL_ERROR_TEXT_MAX];

	if (!oidc)
		return no_memory(cell_error_slot(call), "the issuers");
	if (conf_load(&conf, cell_arena(call), &oidc->conf_trouble) < 0)
		cell_log(CELL_LOG_ERR, "oidc", "settings_refused", "reason=\"%s\"",
			 cell_log_quote(shown, sizeof shown, oidc->conf_trouble.text));
	inifile_log(&conf.warning);
	oidc->issuers = calloc(conf.n_issuers + 1, sizeof *oidc->issuers);
	if (!oidc->issuers)
		return no_memory(cell_error_slot(call), "the issuers");
	for (; oidc->n_issuers < conf.n_issuers; oidc->n_issuers++)
		issuer_init(&oidc->issuers[oidc->n_issuers], &conf.issuers[oidc->n_issuers],
			    call);
	return oidc_login_serve(auth, call);
}

void oidc_close(struct auth *auth)
{
	struct oidc *oidc = cell_steal(&auth->oidc);

	if (!oidc)
		return;
	for (size_t i = 0; i < oidc->n_issuers; i++)
		issuer_deinit(&oidc->issuers[i]);
	free(oidc->issuers);
	free(oidc);
}

const char *oidc_trouble(struct auth *auth)
{
	struct oidc *oidc = auth->oidc;
	const char *text = oidc->conf_trouble.code ? oidc->conf_trouble.text : NULL;

	for (size_t i = 0; i < oidc->n_issuers; i++) {
		struct issuer *issuer = &oidc->issuers[i];
		const struct cell_error *why =
			issuer->trouble.code ? &issuer->trouble : &issuer->client_trouble;

		if (issuer->trouble.code)
			issuer_refresh(issuer);
		if (!why->code &&
		    clock_ms(CLOCK_MONOTONIC) - issuer->claim_trouble_ms < CLAIM_TROUBLE_MS)
			why = &issuer->claim_trouble;
		if (text || !why->code)
			continue;
		(void)snprintf(oidc->health, sizeof oidc->health, "issuer '%s': %s",
			       issuer->settings->name, why->text);
		text = oidc->health;
	}
	return text;
}

static void reason_log(struct oidc *oidc, enum cell_log_level level, const char *event,
		       const char *reason)
{
	char shown[2 * CELL_ERROR_TEXT_MAX];

	if (!bucket_take(&oidc->log_full_ns, LOG_COST_NS, LOG_BURST * LOG_COST_NS,
			 clock_ns(CLOCK_MONOTONIC))) {
		oidc->n_unlogged++;
		return;
	}
	cell_log(level, "oidc", event, "reason=\"%s\" skipped=%" PRIu64,
		 cell_log_quote(shown, sizeof shown, reason), oidc->n_unlogged);
	oidc->n_unlogged = 0;
}

void oidc_refusal_log(struct auth *auth, struct cell_call *call, const char *event)
{
	reason_log(auth->oidc, CELL_LOG_INFO, event, cell_error(call)->text);
}

int oidc_roles_give(struct oidc *oidc, struct cell_call *call, struct issuer *issuer,
		    const char *user, struct oidc_claims claims, struct grants *ret_roles)
{
	char reason[CELL_ERROR_TEXT_MAX];
	struct oidc_roles roles;

	if (!oidc_roles_find(&roles, issuer->settings, claims, cell_arena(call)))
		return no_memory(cell_error_slot(call), "roles");
	if (roles.withheld) {
		(void)snprintf(
			reason, sizeof reason,
			"the address or number of %.100s is not verified, so it does not give '%.64s'",
			user, roles.withheld);
		reason_log(oidc, CELL_LOG_INFO, "role_withheld", reason);
	}
	if (roles.omitted_claim) {
		(void)cell_fail(
			&issuer->claim_trouble, CELL_FAILED_PRECONDITION,
			"%.80s lacks roles: the token leaves out '%.30s'; let the issuer send "
			"fewer, see cell-oidc(7)",
			user, roles.omitted_claim);
		issuer->claim_trouble_ms = clock_ms(CLOCK_MONOTONIC);
		reason_log(oidc, CELL_LOG_WARN, "claim_omitted", issuer->claim_trouble.text);
	}
	*ret_roles = roles.given;
	return 0;
}

int oidc_refuse_unknown(const struct oidc *oidc, struct cell_call *call, int code,
			const char *name)
{
	char shown[128];

	if (oidc->conf_trouble.code)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "oidc.conf is wrong; see `cell health auth`");
	return cell_refuse(call, code, "oidc.conf has no issuer '%s'",
			   cell_log_quote(shown, sizeof shown, name));
}

/* A token without iat counts as older than any revocation. */
static int revocation_check(struct cell_call *call, const struct jose_token *token,
			    const char *user)
{
	double issued_s = json_number_value(json_object_get(token->claims, "iat"));
	cell_time revoked;
	int err = revoke_time(call, user, &revoked);

	if (!err && revoked && issued_s * CELL_TIME_SECOND <= (double)revoked)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the token was revoked");
	return err;
}

/* A tenant's own section comes before one that lists it. */
static struct issuer *issuer_find(const struct oidc *oidc, const char *url)
{
	struct issuer *found = NULL;

	for (struct issuer *it = oidc->issuers; it < oidc->issuers + oidc->n_issuers; it++) {
		if (strcmp(it->settings->url, url) == 0)
			return it;
		if (!found && tenant_find(it->settings, url))
			found = it;
	}
	return found;
}

/* One that TOKEN has; else the first, for the refusal. */
static const char *audience_choose(const struct oidc_settings *settings,
				   const struct jose_token *token)
{
	const json_t *claim =
		json_object_get(token->claims, settings->audience_claim ?: "aud");

	for (size_t i = 1; i < settings->n_audiences; i++)
		if (jose_has(claim, settings->audiences[i]))
			return settings->audiences[i];
	return settings->audiences[0];
}

int oidc_token_check(struct auth *auth, struct cell_call *call,
		     const struct jose_token *token, struct identity *ret_who)
{
	struct issuer *issuer = issuer_find(auth->oidc, token->issuer);
	struct grants grants = { 0 };
	const char *user = NULL;
	struct withheld withheld = { 0 };
	int err;

	if (!issuer)
		return oidc_refuse_unknown(auth->oidc, call, CELL_UNAUTHENTICATED,
					   token->issuer);
	if (!issuer->settings->n_audiences)
		return cell_refuse(
			call, CELL_UNAUTHENTICATED,
			"[%s] of oidc.conf has no 'audience', so it takes no tokens",
			issuer->settings->name);
	err = issuer_verify(call, issuer, token, issuer->settings->audience_claim,
			    audience_choose(issuer->settings, token));
	err = err
		      ?: oidc_user_name(&user, issuer->settings, token, cell_arena(call),
					cell_error_slot(call));
	if (!err)
		err = oidc_roles_give(auth->oidc, call, issuer, user,
				      (struct oidc_claims){ .access = token->claims },
				      &grants);
	err = err ?: revocation_check(call, token, user);
	if (!err)
		err = grants_in_force(call, &grants, oidc_has_factor(token->claims),
				      &withheld);
	if (err)
		return err;
	*ret_who = (struct identity){ .user = user,
				      .session = "",
				      .n_grants = grants.n,
				      .grants = grants.items,
				      .withheld = withheld,
				      .ends = token->expires_s * CELL_TIME_SECOND };
	return oidc_profile_read(&ret_who->profile, token->claims, cell_arena(call),
				 cell_error_slot(call));
}
