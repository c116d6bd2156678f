#include "redis.h"

#include "settings.h"
#include "tunnel.h"

#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/condition.h>
#include <cell/internal/lookup.h>
#include <cell/internal/memory.h>
#include <hiredis/adapters/libev.h>
#include <hiredis/async.h>
#include <sodium.h>

#define ANSWER_MS      1000
#define CONNECT_MS     3000
#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   5000
/* A server that owes answers to so much has stopped. */
#define OWED_BYTES_MAX (16 << 20)
#define TOKEN_LIFE_S   "86400"
#define ARGUMENTS_MAX  (MEMO_NAMES_MAX + 4)
#define NONCE_BYTES    crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define SEAL_BYTES     (NONCE_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES)
/* Before the value: when it is stale and when it is gone, in milliseconds since 1970. */
#define TIMES_BYTES 16

struct redis {
	struct cell_call *root;
	struct redis_settings settings;
	char host[256];
	int port;
	uint8_t seal_key[32];
	struct memo_key all;
	redisAsyncContext *link; /* NULL: there is none */
	struct tunnel *tunnel;   /* of the link, with TLS */
	bool is_ready, is_connecting, is_closed;
	uint64_t pause_ms, retry_at_ms;
	size_t owed_bytes;
	struct condition changed;
	char trouble[CELL_ERROR_TEXT_MAX];
};

struct command {
	int n;
	const char *words[ARGUMENTS_MAX];
	size_t lens[ARGUMENTS_MAX];
	char names[ARGUMENTS_MAX][48];
};

/* A command that is under way. Its reply frees it. */
struct pending {
	struct redis *redis;
	size_t bytes;
	struct waiting *waiting; /* or NULL */
};

struct waiting {
	struct cell_event event;
	bool is_answered;
	void (*take)(struct waiting *waiting, const redisReply *reply); /* or NULL */
};

/* --- the connection -------------------------------------------------------------------- */

static void link_lost(struct redis *redis, const char *reason)
{
	char quoted[CELL_ERROR_TEXT_MAX];

	if (!*redis->trouble && !redis->is_closed)
		cell_log(CELL_LOG_WARN, "redis", "lost", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, reason));
	(void)snprintf(redis->trouble, sizeof redis->trouble, "%s", reason);
	redis->link = NULL;
	redis->is_ready = false;
	tunnel_free(redis->tunnel);
	redis->tunnel = NULL;
}

/* In one of its callbacks, hiredis frees the link later. */
static void link_drop(struct redis *redis, const char *reason)
{
	redisAsyncContext *link = redis->link;

	link_lost(redis, reason);
	if (link)
		redisAsyncFree(link);
}

static void on_link(const redisAsyncContext *link, int status)
{
	struct redis *redis = link->data;

	if (status != REDIS_OK && redis->link == link)
		link_lost(redis, link->errstr ?: "the connection has ended");
}

/* A refused command may have been a deletion. So any refusal ends the link. */
static void on_reply(redisAsyncContext *link, void *data, void *userdata)
{
	struct pending *pending = userdata;
	struct redis *redis = pending->redis;
	struct waiting *waiting = pending->waiting;
	const redisReply *reply = data;

	redis->owed_bytes -= pending->bytes;
	free(pending);
	if (redis->link == link && !reply)
		link_lost(redis, link->err ? link->errstr : "the connection has ended");
	else if (redis->link == link && reply->type == REDIS_REPLY_ERROR)
		link_drop(redis, reply->str);
	if (!waiting)
		return;
	waiting->is_answered = redis->link == link;
	if (waiting->is_answered && waiting->take)
		waiting->take(waiting, reply);
	cell_event_set(&waiting->event);
}

static void add_bytes(struct command *command, const void *bytes, size_t len)
{
	command->words[command->n] = bytes;
	command->lens[command->n++] = len;
}

static void add_word(struct command *command, const char *word)
{
	add_bytes(command, word, strlen(word));
}

/* KIND is 'e' for an entry, and 'n' for a name. */
static void add_key(struct command *command, char kind, const struct memo_key *key)
{
	char *name = command->names[command->n];
	int len = snprintf(name, sizeof *command->names, "cell:%c:", kind);

	(void)sodium_bin2hex(name + len, sizeof *command->names - (size_t)len,
			     (const uint8_t *)key, sizeof *key);
	add_word(command, name);
}

static struct command *begin(struct command *command, const char *verb)
{
	command->n = 0;
	add_word(command, verb);
	return command;
}

/* Give TOKEN the random VALUE, unless it has one. */
static struct command *token_offer(struct command *command, const struct memo_key *token,
				   const struct memo_key *value)
{
	add_key(begin(command, "SET"), 'n', token);
	add_bytes(command, value, sizeof *value);
	add_word(command, "NX");
	add_word(command, "EX");
	add_word(command, TOKEN_LIFE_S);
	return command;
}

/* NULL if it was not sent. */
static struct pending *command_send(struct redis *redis, struct command *command)
{
	struct pending *pending;

	if (!redis->link)
		return NULL;
	pending = malloc(sizeof *pending);
	if (pending) {
		*pending = (struct pending){ .redis = redis, .bytes = 128 };
		for (int i = 0; i < command->n; i++)
			pending->bytes += command->lens[i];
	}
	if (pending && redis->owed_bytes < OWED_BYTES_MAX &&
	    redisAsyncCommandArgv(redis->link, on_reply, pending, command->n, command->words,
				  command->lens) == REDIS_OK) {
		redis->owed_bytes += pending->bytes;
		return pending;
	}
	free(pending);
	if (redis->link)
		link_drop(redis, "it does not keep up");
	return NULL;
}

/* Whether Redis has carried it out within MS milliseconds. */
static bool command_run(struct redis *redis, struct cell_call *call, struct command *command,
			uint64_t ms, struct waiting *waiting)
{
	struct pending *pending = command_send(redis, command);

	if (!pending)
		return false;
	pending->waiting = waiting;
	if (cell_event_wait(cell_within_ms(call, ms), &waiting->event) == 0 ||
	    waiting->event.has_happened)
		return waiting->is_answered;
	pending->waiting = NULL;
	if (!cell_call_is_cancelled(call))
		link_drop(redis, "it does not answer");
	return false;
}

static void on_tunnel_end(void *redis, const char *reason)
{
	link_drop(redis, reason);
}

/* NAME may be NULL. */
static int secret_read(struct cell_call *call, const char *name, struct cell_bytes *ret_value)
{
	struct secret_value secret = { 0 };
	int r = name ? secret_get(call, &(struct secret_name){ .name = name }, &secret) : 0;

	*ret_value = (struct cell_bytes){ .at = secret.value, .len = secret.n_value };
	return r;
}

/* Each connection asks for the secrets, so a new one needs no restart. */
static bool link_open(struct redis *redis, struct cell_call *call, const char *address)
{
	const struct redis_settings *settings = &redis->settings;
	struct tunnel_settings tls = { .host = redis->host,
				       .on_end = on_tunnel_end,
				       .userdata = redis };
	struct cell_bytes password;
	struct memo_key value;
	struct command command;

	if (secret_read(call, settings->password_secret, &password) < 0 ||
	    secret_read(call, settings->ca_secret, &tls.authorities) < 0 ||
	    secret_read(call, settings->certificate_secret, &tls.certificate) < 0) {
		link_lost(redis, cell_error(call)->text);
		return false;
	}
	redis->link = NULL;
	if (!redis->is_closed)
		redis->link = redisAsyncConnect(address, redis->port);
	if (!redis->link || redis->link->err ||
	    redisLibevAttach(cell_loop_ev(call), redis->link) != REDIS_OK) {
		link_drop(redis, redis->link && redis->link->err ? redis->link->errstr
								 : "no memory");
		return false;
	}
	redis->link->data = redis;
	if (settings->has_tls) {
		if (tunnel_new(call, redis->link->c.fd, &tls, &redis->tunnel) < 0) {
			link_drop(redis, cell_error(call)->text);
			return false;
		}
		/* Otherwise hiredis would finish its TCP connection on the local socket. */
		redis->link->c.flags |= REDIS_CONNECTED;
	}
	(void)redisAsyncSetConnectCallback(redis->link, on_link);
	(void)redisAsyncSetDisconnectCallback(redis->link, on_link);
	if (settings->password_secret) {
		begin(&command, "AUTH");
		if (redis->settings.user)
			add_word(&command, redis->settings.user);
		add_bytes(&command, password.at, password.len);
		(void)command_send(redis, &command);
	}
	add_key(begin(&command, "DEL"), 'n', &redis->all);
	(void)command_send(redis, &command);
	/* A full server still deletes. */
	randombytes_buf(&value, sizeof value);
	return command_run(redis, call, token_offer(&command, &redis->all, &value),
			   CONNECT_MS, &(struct waiting){ 0 });
}

static void connect_run(struct cell_call *call, void *userdata)
{
	struct redis *redis = userdata;
	struct addresses addresses = { .n = 1 };

	(void)snprintf(addresses.text[0], ADDRESS_MAX, "%.*s", ADDRESS_MAX - 1, redis->host);
	if (lookup_is_name(redis->host) &&
	    lookup(cell_within_ms(call, CONNECT_MS), redis->host, &addresses) < 0) {
		link_lost(redis, cell_error(call)->text);
		addresses.n = 0;
	}
	for (size_t i = 0; i < addresses.n && !redis->link; i++)
		redis->is_ready = link_open(redis, call, addresses.text[i]) && redis->link;
	if (redis->is_ready) {
		cell_log(CELL_LOG_INFO, "redis", "connected", "address=%s",
			 redis->settings.address);
		*redis->trouble = '\0';
	}
	redis->is_connecting = false;
	condition_wake(&redis->changed);
}

/* Whether it can be used now. If not, it begins to connect, unless it just did. */
static bool is_ready(struct redis *redis)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (redis->is_ready || redis->is_connecting || now_ms < redis->retry_at_ms)
		return redis->is_ready;
	/* Only a link that has lasted makes the pause short again. */
	if (now_ms - redis->retry_at_ms > PAUSE_MAX_MS)
		redis->pause_ms = 0;
	redis->pause_ms = backoff_next(redis->pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
	redis->retry_at_ms = now_ms + redis->pause_ms;
	redis->is_connecting = cell_spawn_task(redis->root, connect_run, redis) == 0;
	return false;
}

int redis_new(struct cell_call *root, const struct redis_settings *settings,
	      struct redis **ret_redis)
{
	struct redis *redis = calloc(1, sizeof *redis);

	if (!redis)
		return no_memory(cell_error_slot(root), "a link to Redis");
	if (!redis_address_parse(settings->address, redis->host, &redis->port)) {
		free(redis);
		return cell_refuse(root, CELL_INVALID_ARGUMENT,
				   "CELL_CACHE_REDIS must be HOST:PORT");
	}
	redis->root = root;
	redis->settings = *settings;
	(void)crypto_kdf_derive_from_key(redis->seal_key, 32, 1, "cellredi", settings->key);
	(void)crypto_kdf_derive_from_key((uint8_t *)&redis->all, sizeof redis->all, 2,
					 "cellredi", settings->key);
	(void)is_ready(redis);
	*ret_redis = redis;
	return 0;
}

void redis_close(struct redis *redis)
{
	if (!redis)
		return;
	redis->is_closed = true;
	link_drop(redis, "the cell stops");
}

void redis_free(struct redis *redis)
{
	free(redis);
}

const char *redis_trouble(struct redis *redis)
{
	if (!redis || is_ready(redis) || !*redis->trouble)
		return NULL;
	return redis->trouble;
}

void redis_describe(struct redis *redis, struct cell_call *call, struct cache_status *status)
{
	struct command command;

	if (!redis)
		return;
	redis->retry_at_ms = 0;
	if (is_ready(redis))
		(void)command_run(redis, call, begin(&command, "PING"), ANSWER_MS,
				  &(struct waiting){ 0 });
	while (redis->is_connecting && condition_wait(&redis->changed, call) == 0)
		;
	status->redis = redis->settings.address;
	status->redis_error = cell_arena_strdup(cell_arena(call), redis->trouble);
}

/* --- entries --------------------------------------------------------------------------- */

struct fetching {
	struct waiting waiting;
	struct redis *redis;
	struct cell_arena *arena;
	struct memo_key bound[2]; /* the key and the stamp */
	size_t n_tokens;
	struct redis_found *found;
};

static void unseal(struct fetching *f, const uint8_t *sealed, size_t len)
{
	const uint64_t now_ms = (uint64_t)cell_time_now() / 1000;
	uint64_t stale_at_ms, gone_at_ms;
	uint8_t *plain;

	if (len < SEAL_BYTES + TIMES_BYTES || len > 2 * (size_t)MEMO_VALUE_MAX)
		return;
	plain = cell_arena_alloc(f->arena, len);
	if (!plain || crypto_aead_xchacha20poly1305_ietf_decrypt(
			      plain, NULL, NULL, sealed + NONCE_BYTES, len - NONCE_BYTES,
			      (const uint8_t *)f->bound, sizeof f->bound, sealed,
			      f->redis->seal_key) != 0)
		return;
	stale_at_ms = cell_load_u64(plain);
	gone_at_ms = cell_load_u64(plain + 8);
	f->found->entry = (struct redis_entry){
		.value = { .len = len - SEAL_BYTES - TIMES_BYTES, .at = plain + TIMES_BYTES },
		.fresh_ms = stale_at_ms > now_ms ? stale_at_ms - now_ms : 0,
		.life_ms = gone_at_ms > now_ms ? gone_at_ms - now_ms : 0,
	};
}

/* The reply has the values of the names, and then the entry. */
static void on_fetched(struct waiting *waiting, const redisReply *reply)
{
	struct fetching *f = cell_container_of(waiting, struct fetching, waiting);
	uint8_t values[MEMO_NAMES_MAX + 2][sizeof(struct memo_key)];
	const redisReply *entry;

	if (reply->type != REDIS_REPLY_ARRAY || reply->elements != f->n_tokens + 1)
		return;
	for (size_t i = 0; i < f->n_tokens; i++) {
		if (reply->element[i]->type != REDIS_REPLY_STRING ||
		    reply->element[i]->len != sizeof *values)
			return;
		memcpy(values[i], reply->element[i]->str, sizeof *values);
	}
	(void)crypto_generichash((uint8_t *)&f->bound[1], sizeof *f->bound, values[0],
				 f->n_tokens * sizeof *values, NULL, 0);
	f->found->has_stamp = true;
	f->found->stamp = f->bound[1];
	entry = reply->element[f->n_tokens];
	if (entry->type == REDIS_REPLY_STRING)
		unseal(f, (const uint8_t *)entry->str, entry->len);
}

void redis_fetch(struct redis *redis, struct cell_call *call, const struct memo_key *key,
		 const struct memo_key *tokens, size_t n, struct redis_found *ret_found)
{
	struct fetching f = { .waiting.take = on_fetched,
			      .redis = redis,
			      .arena = cell_arena(call),
			      .bound = { *key },
			      .n_tokens = n + 1,
			      .found = ret_found };
	struct memo_key values[MEMO_NAMES_MAX + 2];
	struct command get, set;

	/* Only the first connection is worth a wait. */
	if (!is_ready(redis) && !*redis->trouble)
		(void)condition_wait_ms(&redis->changed, call, ANSWER_MS);
	if (!redis->is_ready)
		return;
	randombytes_buf(values, f.n_tokens * sizeof *values);
	begin(&get, "MGET");
	for (size_t i = 0; i < f.n_tokens; i++) {
		const struct memo_key *token = i < n ? &tokens[i] : &redis->all;

		(void)command_send(redis, token_offer(&set, token, &values[i]));
		add_key(&get, 'n', token);
	}
	add_key(&get, 'e', key);
	(void)command_run(redis, call, &get, ANSWER_MS, &f.waiting);
}

void redis_store(struct redis *redis, const struct memo_key *key,
		 const struct memo_key *stamp, const struct redis_entry *entry)
{
	const struct memo_key bound[] = { *key, *stamp };
	const uint64_t now_ms = (uint64_t)cell_time_now() / 1000;
	const size_t len = TIMES_BYTES + entry->value.len;
	struct command command;
	uint8_t *sealed, *plain;
	char life[24];

	if (!redis->is_ready || !entry->life_ms)
		return;
	sealed = malloc(SEAL_BYTES + len);
	if (!sealed)
		return;
	plain = sealed + NONCE_BYTES;
	randombytes_buf(sealed, NONCE_BYTES);
	cell_store_u64(plain, now_ms + entry->fresh_ms);
	cell_store_u64(plain + 8, now_ms + entry->life_ms);
	if (entry->value.len)
		memcpy(plain + TIMES_BYTES, entry->value.at, entry->value.len);
	(void)crypto_aead_xchacha20poly1305_ietf_encrypt(plain, NULL, plain, len,
							 (const uint8_t *)bound, sizeof bound,
							 NULL, sealed, redis->seal_key);
	(void)snprintf(life, sizeof life, "%" PRIu64, entry->life_ms);
	add_key(begin(&command, "SET"), 'e', key);
	add_bytes(&command, sealed, SEAL_BYTES + len);
	add_word(&command, "PX");
	add_word(&command, life);
	(void)command_send(redis, &command);
	free(sealed);
}

/* While there is no link, the next one deletes everything. */
void redis_invalidate(struct redis *redis, const struct memo_key *token)
{
	struct command command;

	if (!redis)
		return;
	(void)is_ready(redis);
	add_key(begin(&command, "DEL"), 'n', token ?: &redis->all);
	(void)command_send(redis, &command);
}
