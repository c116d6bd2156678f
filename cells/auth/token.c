#include "token.h"

#include "jose/jose.h"
#include "restored.h"
#include "revoke.h"
#include "store.h"

#include "signer.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <sodium.h>

/* A key's row outlasts its tokens by this much, so it is seldom written. */
#define KEY_SPARE_S 86400

struct tokens {
	struct jose_key key;
	uint8_t secret_key[crypto_sign_SECRETKEYBYTES];
	int64_t published_s; /* its row lasts until then */
	struct task_lock publishing;
};

static void key_make(struct tokens *tokens)
{
	uint8_t public_key[crypto_sign_PUBLICKEYBYTES];

	(void)crypto_sign_keypair(public_key, tokens->secret_key);
	jose_key_init(&tokens->key, public_key);
	tokens->published_s = 0;
}

/* Make the row of our key last until UNTIL_S at least. */
static int key_publish(struct auth *auth, struct cell_call *call, int64_t until_s)
{
	struct tokens *tokens = auth->tokens;
	struct key_row row = { .id = tokens->key.id,
			       .node = auth->node,
			       .expires = (until_s + KEY_SPARE_S) * CELL_TIME_SECOND };
	int err;

	if (tokens->published_s >= until_s)
		return 0;
	err = task_lock_take(&tokens->publishing, call);
	if (err)
		return err;
	memcpy(row.public_key, tokens->key.bytes, sizeof row.public_key);
	if (tokens->published_s < until_s && !(err = cell_table_put(call, &key_table, &row)))
		tokens->published_s = until_s + KEY_SPARE_S;
	task_lock_release(&tokens->publishing);
	return err;
}

/* Another node may have given our key a cutoff in a restore, or have deleted it. */
static int key_renew(struct auth *auth, struct cell_call *call)
{
	struct tokens *tokens = auth->tokens;
	const struct jose_key key = tokens->key;
	const bool was_published = tokens->published_s;
	struct key_row row = { .id = key.id };
	cell_time cutoff;
	int err = restored_cutoff(call, key.id, &cutoff);

	if (err)
		return err;
	if (!cutoff) {
		err = was_published ? cell_table_get(call, &key_table, 0, &row, &row) : 0;
		if (err != CELL_NOT_FOUND)
			return err;
	}
	err = task_lock_take(&tokens->publishing, call);
	if (err)
		return err;
	if (strcmp(key.id, tokens->key.id) == 0)
		key_make(tokens);
	task_lock_release(&tokens->publishing);
	return 0;
}

/* Our own key is looked up like any other: who deletes its row ends its tokens. */
static int key_find(struct auth *auth, struct cell_call *call, const char *id,
		    struct jose_key *ret_key)
{
	struct tokens *tokens = auth->tokens;
	const bool was_published = tokens->published_s;
	struct key_row row = { .id = id };
	int err = cell_table_get(call, &key_table, 0, &row, &row);

	if (!err)
		jose_key_init(ret_key, row.public_key);
	if (err != CELL_NOT_FOUND)
		return err;
	if (was_published && !tokens->publishing.is_held && strcmp(id, tokens->key.id) == 0)
		key_make(tokens);
	return cell_refuse(call, CELL_UNAUTHENTICATED, "the token's key is unknown%s",
			   store_is_shared()
				   ? ""
				   : "; a token of another node needs shared tables, "
				     "see cell-auth(8)");
}

/* Returns 0, or -1 without memory. */
static int profile_add(json_t *claims, struct profile profile)
{
	int failed = 0;

	if (profile.name && *profile.name)
		failed |= json_object_set_new(claims, "name", json_string(profile.name));
	if (profile.email && *profile.email)
		failed |= json_object_set_new(claims, "email", json_string(profile.email));
	return failed;
}

static json_t *claims_new(const struct auth *auth, const struct identity *who, cell_time now,
			  int64_t expires_s, cell_time revoked)
{
	json_t *claims =
		json_pack("{ss ss ss sI sI sI}", "iss", auth->conf.issuer, "aud",
			  auth->conf.audience, "sub", who->user, "iat",
			  (json_int_t)cell_time_seconds(now), "ms",
			  (json_int_t)(now / 1000 % 1000), "exp", (json_int_t)expires_s);
	int failed = revoked ? json_object_set_new(claims, "rev", json_integer(revoked)) : 0;

	if (who->session && *who->session) {
		failed |= json_object_set_new(claims, "sid", json_string(who->session));
	} else if (who->n_grants) {
		failed |= json_object_set_new(claims, "grants", json_array());
		for (size_t i = 0; i < who->n_grants; i++)
			failed |= json_array_append_new(json_object_get(claims, "grants"),
							json_string(who->grants[i]));
	}
	if (!who->session || !*who->session)
		failed |= profile_add(claims, who->profile);
	if (failed)
		json_decref(claims);
	return failed ? NULL : claims;
}

int token_sign(struct auth *auth, struct cell_call *call, const struct identity *who,
	       uint64_t life_ms, const char **ret_token)
{
	const cell_time now = cell_time_now();
	const int64_t expires_s =
		cell_time_seconds(now + (cell_time)life_ms * 1000 + CELL_TIME_SECOND - 1);
	json_auto_t *claims = NULL;
	const char *token;
	cell_time revoked;
	int err = revoke_time(call, who->user, &revoked);

	err = err ?: restored_apply(auth, call);
	err = err ?: key_renew(auth, call);
	err = err ?: key_publish(auth, call, expires_s);
	if (err)
		return store_blame(auth, err);
	claims = claims_new(auth, who, now, expires_s, revoked);
	token = jose_sign(cell_arena(call), auth->tokens->secret_key, claims);
	if (!token)
		return no_memory(cell_error_slot(call), "a token");
	*ret_token = token;
	return 0;
}

static int identity_read(struct cell_call *call, const struct jose_token *token,
			 struct identity *ret_who)
{
	struct cell_arena *arena = cell_arena(call);
	const json_t *list = json_object_get(token->claims, "grants");
	const char **grants =
		cell_arena_calloc(arena, json_array_size(list) + 1, sizeof *grants);
	struct identity who = {
		.user = cell_arena_strdup(arena, token->subject),
		.session = cell_arena_strdup(arena, jose_text(token->claims, "sid")),
		.grants = grants,
		.ends = token->expires_s * CELL_TIME_SECOND,
		.profile = { .name = jose_text(token->claims, "name"),
			     .email = jose_text(token->claims, "email") },
	};

	while (grants && who.n_grants < json_array_size(list) &&
	       (grants[who.n_grants] = cell_arena_strdup(
			arena, json_string_value(json_array_get(list, who.n_grants)) ?: "")))
		who.n_grants++;
	if (!who.user || !who.session || who.n_grants < json_array_size(list) ||
	    !profile_clean(&who.profile, arena))
		return no_memory(cell_error_slot(call), "a token");
	*ret_who = who;
	return 0;
}

/* The claim `ms` has the milliseconds of `iat`. Older releases did not write it. */
static int cutoff_check(struct cell_call *call, const struct jose_token *token)
{
	const json_t *ms = json_object_get(token->claims, "ms");
	const int64_t issued_ms =
		json_integer_value(json_object_get(token->claims, "iat")) * 1000 +
		(ms ? json_integer_value(ms) : 999);
	cell_time cutoff;
	int err = restored_cutoff(call, token->key_id, &cutoff);

	if (!err && cutoff && issued_ms >= cutoff / 1000)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "a restore has ended the token");
	return err;
}

int token_check(struct auth *auth, struct cell_call *call, const struct jose_token *token,
		struct identity *ret_who)
{
	const struct jose_demands demands = { .issuer = auth->conf.issuer,
					      .audience = auth->conf.audience,
					      .now_s = cell_time_seconds(cell_time_now()) };
	struct jose_key key;
	cell_time revoked;
	int err = restored_apply(auth, call);

	err = err ?: key_find(auth, call, token->key_id, &key);
	err = err ?: jose_token_verify(token, &key, &demands, cell_error_slot(call));
	err = err ?: cutoff_check(call, token);
	err = err ?: revoke_time(call, token->subject, &revoked);
	if (!err && json_integer_value(json_object_get(token->claims, "rev")) < revoked)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the token was revoked");
	return err ?: identity_read(call, token, ret_who);
}

static int keys_delete(struct cell_call *call, void *userdata)
{
	struct cell_cursor rows = cell_table_scan(call, &key_table, &(struct cell_scan){ 0 });
	uint32_t *n_keys = userdata;
	const struct key_row *row;
	int err = 0, end;

	*n_keys = 0;
	while (!err && (row = cell_cursor_next(&rows))) {
		err = cell_table_delete(call, &key_table, row);
		++*n_keys;
	}
	end = cell_cursor_end(&rows);
	return err ?: end;
}

int tokens_end_all(struct auth *auth, struct cell_call *call, uint32_t *ret_n_keys)
{
	const int err = cell_atomically(call, keys_delete, ret_n_keys);

	if (err)
		return store_blame(auth, err);
	revoke_session(auth, call, "", "");
	return 0;
}

static int keys_list(struct cell_call *call, void *, struct signer_key_set *out)
{
	struct cell_cursor rows = cell_table_scan(call, &key_table, &(struct cell_scan){ 0 });
	struct jose_key *keys = NULL;
	const struct key_row *row;
	const char *json = NULL;
	size_t n = 0, room = 0;
	int err;

	while ((row = cell_cursor_next(&rows)) && array_reserve(keys, room, n + 1))
		jose_key_init(&keys[n++], row->public_key);
	err = cell_cursor_end(&rows);
	if (!err && !row)
		json = jose_keys_print(cell_arena(call), keys, n);
	free(keys);
	if (!json)
		return err ?: no_memory(cell_error_slot(call), "keys");
	*out = (struct signer_key_set){ .n_json = strlen(json),
					.json = (const uint8_t *)json,
					.type = "application/json" };
	return 0;
}

int tokens_open(struct auth *auth, struct cell_call *call)
{
	static const struct signer_keys_handlers handlers = { .list = keys_list };

	auth->tokens = calloc(1, sizeof *auth->tokens);
	if (!auth->tokens)
		return no_memory(cell_error_slot(call), "a key");
	key_make(auth->tokens);
	return cell_serve(call, &signer_keys_service, &handlers, auth);
}

void tokens_close(struct auth *auth)
{
	if (auth->tokens)
		sodium_memzero(auth->tokens, sizeof *auth->tokens);
	free(auth->tokens);
}
