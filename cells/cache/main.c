/* cache: the results of functions, shared among instances. See cell-cache(8). */
#include "state.h"
#include "metrics.h"
#include "settings.h"

#include "secret.cell.h"

#include <cell/cell.h>
#include <stdio.h>
#include <cell/extend.h>
#include <cell/internal/health.h>
#include <cell/internal/units.h>
#include <signal.h>
#include <sodium.h>

#define KEY_MIN_BYTES 16

static int limit_read(struct cache *cache)
{
	const char *text = getenv(SETTING_LIMIT);
	uint64_t bytes = LIMIT_BYTES;

	if (text && (cell_size_parse(text, &bytes) < 0 || bytes < LIMIT_MIN_BYTES))
		return cell_refuse(cache->root, CELL_INVALID_ARGUMENT,
				   SETTING_LIMIT " must be a size of 1M or more");
	cache->entries.limit_bytes = bytes;
	return 0;
}

static int keys_make(struct cache *cache)
{
	const char *name = getenv(SETTING_KEY_SECRET);
	struct secret_value secret;
	int r;

	randombytes_buf(cache->own_key, sizeof cache->own_key);
	randombytes_buf(cache->shared_key, sizeof cache->shared_key);
	if (!name)
		return 0;
	r = secret_get(cache->root, &(struct secret_name){ .name = name }, &secret);
	if (r < 0)
		return r;
	if (secret.n_value < KEY_MIN_BYTES)
		return cell_refuse(cache->root, CELL_INVALID_ARGUMENT,
				   "secret %s must have %d random bytes or more", name,
				   KEY_MIN_BYTES);
	cache->is_shared = true;
	return crypto_generichash(cache->shared_key, sizeof cache->shared_key, secret.value,
				  secret.n_value, NULL, 0);
}

static int redis_start(struct cache *cache)
{
	const struct redis_settings settings = {
		.address = getenv(SETTING_REDIS),
		.user = getenv(SETTING_USER),
		.password_secret = getenv(SETTING_PASSWORD_SECRET),
		.ca_secret = getenv(SETTING_CA_SECRET),
		.certificate_secret = getenv(SETTING_CERTIFICATE_SECRET),
		.has_tls = getenv(SETTING_TLS) != NULL,
		.key = cache->shared_key,
	};

	/* hiredis writes to its socket with write(2). */
	(void)signal(SIGPIPE, SIG_IGN);
	if (!settings.address)
		return 0;
	return redis_new(cache->root, &settings, &cache->redis);
}

static void on_health(struct cell_call *call, void *userdata)
{
	struct cache *cache = userdata;
	const char *reason = redis_trouble(cache->redis);
	const char *peer = NULL;
	const char *cell = NULL;
	const struct preload_failure *failure = sessions_trouble(cache, &cell);
	char text[CELL_ERROR_TEXT_MAX] = "";

	if (!reason)
		peer = relay_trouble(cache, &reason);
	if (peer)
		(void)snprintf(text, sizeof text,
			       "results with `until` are not kept, because %.70s is not "
			       "heard: %.90s; run `cell topology`",
			       peer, reason);
	else if (reason)
		(void)snprintf(text, sizeof text,
			       "Redis at %.60s is not used: %.100s; repair it, or run "
			       "`cell cache redis --off`",
			       getenv(SETTING_REDIS), reason);
	else if (failure)
		(void)snprintf(text, sizeof text,
			       "%.30s cannot preload %.50s: %.90s; run `cell logs %.30s`",
			       cell, failure->preload, failure->reason, cell);
	cell_set_health(call, text);
}

static int start(struct cache *cache)
{
	int r = limit_read(cache);

	if (r < 0)
		return r;
	r = keys_make(cache);
	if (r < 0)
		return r;
	r = cdn_init(&cache->cdn, cache->root);
	if (r < 0)
		return r;
	return redis_start(cache);
}

static int serve(struct cache *cache)
{
	struct cell_call *call = cache->root;
	int r;

	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "no random numbers");
	/* Cellcore's answer has the name of this node. */
	(void)cell_own_name(call);
	health_on_ask(call, on_health, cache);
	r = start(cache);
	if (r < 0)
		return r;
	r = cell_serve(call, &cache_service, &cache_handlers, cache)
		    ?: cell_serve(call, &ops_holder_service, &cache_holder, cache);
	if (r < 0)
		return r;
	r = cache_metrics_serve(call, cache);
	if (r < 0)
		return r;
	r = cell_provide_kit(call, &cache_kit, cache);
	if (r < 0)
		return r;
	r = cell_spawn_task(call, relay_run, cache);
	if (r < 0)
		return r;
	return cell_loop_run(call);
}

int main(void)
{
	static struct cache cache;
	int r;

	cache.root = cell_open("cache");
	cache.entries.on_drop = scope_on_drop;
	cache.flights = memo_flights();
	list_init(&cache.peers);
	r = serve(&cache);
	redis_close(cache.redis);
	r = cell_exit(cache.root, r);
	redis_free(cache.redis);
	memo_clear(&cache.entries);
	memo_clear(&cache.flights);
	hash_deinit(&cache.sessions);
	scopes_free(&cache);
	return r;
}
