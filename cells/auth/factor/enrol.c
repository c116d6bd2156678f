/* The service Factor of proto/auth.proto: users manage their own factors. */
#include "factor.h"

#include "../review.h"
#include "../signup/signup.h"
#include "judge.h"
#include "totp.h"

#include <cell/faults.h>
#include <sodium.h>
#include <string.h>

/* Long enough to install an app. */
#define PENDING_S 1800

/* One request of a user who is logged in. */
struct enrolment {
	const struct auth_factor_proof *in;
	struct identity who;
	struct user_row user;
	char key[TOTP_KEY_CHARS + 1];
	const char **codes; /* gets RECOVERY_CODES texts */
};

static int enrolment_begin(struct enrolment *it, struct auth *auth, struct cell_call *call,
			   const struct auth_factor_proof *in)
{
	*it = (struct enrolment){ .in = in };
	return own_user_find(auth, call, in->authorization, in->cookie, &it->who, &it->user);
}

static int enrolment_prove(const struct enrolment *it, struct auth *auth,
			   struct cell_call *call)
{
	int err = password_confirm(auth, call, &it->user, it->in->address, it->in->password);

	if (err)
		return err;
	return factor_prove(auth, call, &it->user, it->in->code);
}

/* Within a transaction. A logout or a new password may have come since the first check. */
static int enrolment_read(const struct enrolment *it, struct cell_call *call,
			  struct factor_row *ret_factor)
{
	struct session_row session;
	int err = session_get(call, it->who.session, SESSION_LOGIN, &session);

	if (err)
		return err;
	return factor_get(call, it->user.name, ret_factor);
}

static int must_have_factor(const struct enrolment *it, struct cell_call *call)
{
	if (it->user.has_factor)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "this account has no second factor");
}

int factor_status(struct cell_call *call, const struct user_row *user,
		  struct auth_factor_status *out)
{
	struct factor_row factor;
	int err;

	*out = (struct auth_factor_status){ .enabled = user->has_factor,
					    .cache_control = NO_STORE };
	if (!user->has_factor)
		return 0;
	err = factor_get(call, user->name, &factor);
	if (!err)
		out->recovery_codes_left = recovery_count(&factor);
	return err;
}

static int get_factor(struct cell_call *call, void *self,
		      const struct auth_factor_request *in, struct auth_factor_status *out)
{
	struct user_row user;
	struct identity who;
	int err = own_user_find(self, call, in->authorization, in->cookie, &who, &user);

	if (err)
		return err;
	return factor_status(call, &user, out);
}

/* ---- a new key ---- */

static int key_show(const struct enrolment *it, struct cell_call *call, const char *key,
		    struct auth_factor_key *out)
{
	const char *email = it->who.profile.email;
	const char *account = email && *email ? email : it->user.name;

	*out = (struct auth_factor_key){
		.secret = cell_arena_strdup(cell_arena(call), key),
		.uri = totp_uri(cell_arena(call), it->in->host, account, key),
		.cache_control = NO_STORE,
	};
	return out->secret && out->uri ? 0 : out_of_memory(call);
}

static int must_allow_new(const struct user_row *user, struct cell_call *call)
{
	bool is_enabled;
	int err = factors_are_enabled(call, &is_enabled);

	if (err)
		return err;
	if (!is_enabled)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"users cannot add a second factor; `cell auth factor on` lets them");
	if (user->has_factor)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this account has a second factor; remove that first");
	return review_must_be_done(call);
}

static int pending_put(struct cell_call *call, void *userdata)
{
	const struct enrolment *it = userdata;
	const struct factor_row factor = { .user = it->user.name,
					   .key = it->key,
					   .recovery = "",
					   .pending_session = it->who.session,
					   .expires = cell_time_now() +
						      PENDING_S * CELL_TIME_SECOND };
	struct user_row user;
	int err = user_get(call, it->user.name, &user);

	if (err)
		return err;
	err = must_allow_new(&user, call);
	if (err)
		return err;
	return factor_put(call, factor);
}

static int pending_get(const struct enrolment *it, struct cell_call *call,
		       struct factor_row *ret_factor)
{
	int err = enrolment_read(it, call, ret_factor);

	if (err)
		return err;
	if (strcmp(ret_factor->pending_session, it->who.session) != 0)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this login has no new key, or it has expired; begin again");
	return 0;
}

int factor_pending(struct auth *auth, struct cell_call *call,
		   const struct auth_factor_proof *in, struct auth_factor_key *out)
{
	struct factor_row factor;
	struct enrolment it;
	int err = enrolment_begin(&it, auth, call, in);

	if (err)
		return err;
	err = pending_get(&it, call, &factor);
	if (err)
		return err;
	return key_show(&it, call, factor.key, out);
}

static int begin_factor(struct cell_call *call, void *self,
			const struct auth_factor_proof *in, struct auth_factor_key *out)
{
	uint8_t random[TOTP_KEY_CHARS];
	struct enrolment it;
	int err = enrolment_begin(&it, self, call, in);

	if (err)
		return err;
	err = must_allow_new(&it.user, call);
	if (err)
		return err;
	err = enrolment_prove(&it, self, call);
	if (err)
		return err;
	randombytes_buf(random, sizeof random);
	base32_from_random(it.key, random, sizeof random);
	err = cell_atomically(call, pending_put, &it);
	if (err)
		return err;
	return key_show(&it, call, it.key, out);
}

/* ---- its confirmation, and recovery codes ---- */

/* Store FACTOR with new recovery codes. */
static int codes_put(struct enrolment *it, struct cell_call *call, struct factor_row *factor)
{
	uint8_t random[RECOVERY_CODES * RECOVERY_CHARS];
	/* The end of the review would delete them. */
	int err = review_must_be_done(call);

	if (err)
		return err;
	randombytes_buf(random, sizeof random);
	it->codes = cell_arena_calloc(cell_arena(call), RECOVERY_CODES, sizeof *it->codes);
	if (!it->codes || !recovery_make(factor, random, it->codes, cell_arena(call)))
		return out_of_memory(call);
	return factor_put(call, *factor);
}

/* A wrong code needs no count: this login has been shown the key. */
static int pending_confirm(struct cell_call *call, void *userdata)
{
	struct enrolment *it = userdata;
	struct profile_row profile;
	struct factor_row factor;
	struct user_row user;
	int err = pending_get(it, call, &factor);

	if (err)
		return err;
	err = user_get(call, it->user.name, &user);
	if (err)
		return err;
	if (factor_judge(&factor, it->in->code, cell_time_now(), cell_arena(call)) !=
	    VERDICT_RIGHT)
		return cell_refuse_field(
			call, CELL_PERMISSION_DENIED, "code",
			"it is wrong; check the key, and the clock of your device");
	factor.pending_session = "";
	factor.expires = 0;
	user.has_factor = true;
	err = codes_put(it, call, &factor);
	if (err)
		return err;
	err = user_put(call, user);
	if (err)
		return err;
	/* A link that is being used has not seen the factor. */
	err = profile_get(call, user.name, &profile);
	if (err)
		return err;
	err = links_delete(call, profile.email);
	if (err)
		return err;
	return sessions_delete(call, user.name, SESSION_LOGIN, NULL, &(uint32_t){ 0 });
}

static int confirm_factor(struct cell_call *call, void *self,
			  const struct auth_factor_proof *in, struct auth_factor_session *out)
{
	const struct auth_login_request login = { .grant_type = *in->cookie ? "" : "password",
						  .address = in->address,
						  .scheme = in->scheme };
	struct auth_tokens tokens;
	struct enrolment it;
	int err = enrolment_begin(&it, self, call, in);

	if (err)
		return err;
	err = cell_atomically(call, pending_confirm, &it);
	err = tickets_end(self, call, err, it.user.name, "");
	if (err)
		return err;
	change_log("factor_added", it.user.name, (struct grants){ 0 });
	signup_notify_factor(self, call, it.user.name, true);
	it.user.has_factor = true;
	err = session_open(self, call, &it.user, &login, &tokens);
	if (err)
		return err;
	*out = (struct auth_factor_session){ .access_token = tokens.access_token,
					     .token_type = tokens.token_type,
					     .expires_in = tokens.expires_in,
					     .refresh_token = tokens.refresh_token,
					     .set_cookie = tokens.set_cookie,
					     .cache_control = NO_STORE,
					     .n_recovery_codes = RECOVERY_CODES,
					     .recovery_codes = it.codes };
	return 0;
}

static int codes_replace(struct cell_call *call, void *userdata)
{
	struct enrolment *it = userdata;
	struct factor_row factor;
	int err = enrolment_read(it, call, &factor);

	if (err)
		return err;
	return codes_put(it, call, &factor);
}

static int renew_recovery(struct cell_call *call, void *self,
			  const struct auth_factor_proof *in, struct auth_recovery_codes *out)
{
	struct enrolment it;
	int err = enrolment_begin(&it, self, call, in);

	if (err)
		return err;
	err = must_have_factor(&it, call);
	if (err)
		return err;
	err = enrolment_prove(&it, self, call);
	if (err)
		return err;
	err = cell_atomically(call, codes_replace, &it);
	if (err)
		return err;
	change_log("recovery_renewed", it.user.name, (struct grants){ 0 });
	*out = (struct auth_recovery_codes){ .n_recovery_codes = RECOVERY_CODES,
					     .recovery_codes = it.codes,
					     .cache_control = NO_STORE };
	return 0;
}

static int remove_factor(struct cell_call *call, void *self,
			 const struct auth_factor_proof *in, struct auth_done *)
{
	struct account_change change = { .removes_factor = true };
	struct enrolment it;
	int err = enrolment_begin(&it, self, call, in);

	if (err)
		return err;
	err = must_have_factor(&it, call);
	if (err)
		return err;
	change.name = it.user.name;
	change.old_hash = it.user.hash;
	change.spared = it.who.session;
	err = enrolment_prove(&it, self, call);
	if (err)
		return err;
	err = account_change(self, call, &change);
	if (!err)
		signup_notify_factor(self, call, it.user.name, false);
	return err;
}

const struct auth_factor_handlers factor_handlers = {
	.get_factor = get_factor,
	.begin_factor = begin_factor,
	.confirm_factor = confirm_factor,
	.renew_recovery = renew_recovery,
	.remove_factor = remove_factor,
};

int factor_serve(struct auth *auth, struct cell_call *call)
{
	return cell_serve(call, &auth_factor_service, &factor_handlers, auth);
}
