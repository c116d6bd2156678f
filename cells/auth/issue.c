#include "issue.h"

#include "oidc/oidc.h"
#include "revoke.h"
#include "token.h"
#include "users/users.h"

#include "issue.cell.h"

#include <cell/origin.h>
#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <string.h>

#define SUBJECT_MAX_BYTES 255
/* Of all grants together. They must fit into a ticket, and into a header of HTTP. */
#define GRANTS_MAX_BYTES 4096

/* "CELL:SUBJECT", in CALL. cellcore says which cell calls. */
static int user_name(const struct auth *auth, struct cell_call *call, const char *subject,
		     const char **ret_user)
{
	const char *cell = cell_call_peer(call)->cell;
	size_t len = 0;
	int err = caller_must_be_local(auth, call);

	if (err)
		return err;
	if (!*cell)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"only a cell has users of its own; start the program with `cell run`");
	while ((uint8_t)subject[len] >= ' ' && subject[len] != 0x7f)
		len++;
	if (!len || len > SUBJECT_MAX_BYTES || subject[len])
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a subject has 1 to %d bytes, and no control characters",
				   SUBJECT_MAX_BYTES);
	*ret_user = cell_arena_printf(cell_arena(call), "%s:%s", cell, subject);
	return *ret_user ? 0 : no_memory(cell_error_slot(call), "a name");
}

static int hash(struct cell_call *call, void *self, const struct issue_password *in,
		struct issue_hashed *out)
{
	struct auth *auth = self;

	return caller_must_be_local(auth, call)
		       ?: password_hash(&auth->hashers, call, in->password, &out->hash);
}

static int verify(struct cell_call *call, void *self, const struct issue_guess *in)
{
	const char *name = cell_arena_printf(cell_arena(call), "%s:%s",
					     cell_call_peer(call)->cell, in->name);

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	return caller_must_be_local(self, call)
		       ?: guess_judge(self, call, name, NULL, in->password, in->hash);
}

/* Grants open the guards of every cell. So the node's owner says who may give which. */
static int order_check(const struct auth *auth, struct cell_call *call,
		       const struct issue_order *order)
{
	const char *cell = cell_call_peer(call)->cell;
	size_t bytes = 0;

	for (size_t i = 0; i < order->n_grants; i++) {
		bytes += strlen(order->grants[i]) + 3;
		if (bytes > GRANTS_MAX_BYTES)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "a token's grants have at most %d bytes",
					   GRANTS_MAX_BYTES);
		if (!conf_lets_grant(&auth->conf, cell, order->grants[i]))
			return cell_refuse_as(
				call, CELL_ORIGIN_SERVER, CELL_PERMISSION_DENIED,
				"%s may not give this grant; add \"%s = %s\" under [issue] "
				"in auth.conf, see cell-auth(8)",
				cell, cell, order->grants[i]);
	}
	return 0;
}

int issue_grants_limit(struct auth *auth, struct cell_call *call, struct identity *who)
{
	struct cell_arena *arena = cell_arena(call);
	const char *cell = cell_arena_strndup(arena, who->user, strcspn(who->user, ":"));
	const char **kept = cell_arena_calloc(arena, who->n_grants + 1, sizeof *kept);
	size_t n = 0;

	if (!cell || !kept)
		return no_memory(cell_error_slot(call), "grants");
	for (size_t i = 0; i < who->n_grants; i++) {
		if (conf_lets_grant(&auth->conf, cell, who->grants[i])) {
			kept[n++] = who->grants[i];
			continue;
		}
		(void)cell_refuse(call, CELL_PERMISSION_DENIED,
				  "[issue] in auth.conf does not let %s give '%s'", cell,
				  who->grants[i]);
		oidc_refusal_log(auth, call, "grant_withheld");
	}
	who->n_grants = n;
	who->grants = kept;
	return 0;
}

/* The caller may have read a key just before the commit that removed it. */
static int revocation_check(struct cell_call *call, const char *user, cell_time checked)
{
	cell_time revoked;
	int err = revoke_time(call, user, &revoked);

	/* A time ahead of ours is from another node's clock, and must not lock the user out.
	 */
	if (!err && revoked >= checked && revoked <= cell_time_now())
		return cell_refuse(call, CELL_ABORTED, "the user was revoked meanwhile");
	return err;
}

static int issue(struct cell_call *call, void *self, const struct issue_order *in,
		 struct issue_token *out)
{
	struct auth *auth = self;
	struct identity who = { .session = "",
				.n_grants = in->n_grants,
				.grants = in->grants,
				.profile = { .name = in->name,
					     .email = in->verified_email } };
	const uint64_t life_ms =
		in->life_s ? in->life_s * UINT64_C(1000) : auth->conf.token_life_ms;
	int err =
		user_name(auth, call, in->subject, &who.user) ?: order_check(auth, call, in);

	if (!err && life_ms > TOKEN_LIFE_MAX_MS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a token lasts at most 30 days");
	out->life_s = (uint32_t)(life_ms / 1000);
	if (err)
		return err;
	if (!profile_clean(&who.profile, cell_arena(call)))
		return no_memory(cell_error_slot(call), "a name");
	err = token_sign(auth, call, &who, life_ms, &out->token);
	if (err || !in->checked_us)
		return err;
	return revocation_check(call, who.user, in->checked_us);
}

static int revoke_subject(struct cell_call *call, void *self, const struct issue_subject *in)
{
	const char *user = NULL;

	return user_name(self, call, in->subject, &user) ?: revoke_tokens(self, call, user);
}

int issue_serve(struct auth *auth, struct cell_call *call)
{
	static const struct issue_issuer_handlers handlers = {
		.hash = hash, .verify = verify, .issue = issue, .revoke = revoke_subject
	};

	return cell_serve(call, &issue_issuer_service, &handlers, auth);
}
