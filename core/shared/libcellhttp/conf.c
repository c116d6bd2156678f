#include "conf.h"

#include <cell/internal/address.h>
#include <cell/internal/array.h>
#include <cell/internal/setting.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdio.h>

#define DIGITS "0123456789"

bool http_ip_parse(struct endpoint *ret_at, const char *text, size_t len)
{
	char whole[ADDRESS_TEXT_SIZE];
	int n = (int)len;

	if (len > 60)
		return false;
	(void)snprintf(whole, sizeof whole, "%.*s", n, text);
	if (endpoint_parse(ret_at, whole, NULL) == 0)
		return true;
	(void)snprintf(whole, sizeof whole, strchr(whole, ':') ? "[%.*s]:0" : "%.*s:0", n,
		       text);
	return endpoint_parse(ret_at, whole, NULL) == 0;
}

bool http_conf_is_proxy(const struct http_conf *conf, const struct endpoint *at)
{
	for (size_t i = 0; i < conf->n_proxies; i++) {
		const uint8_t *ip = conf->proxies[i].at.ip;
		unsigned whole = conf->proxies[i].bits / 8, rest = conf->proxies[i].bits % 8;

		if (memcmp(ip, at->ip, whole) == 0 &&
		    (!rest || (ip[whole] ^ at->ip[whole]) >> (8 - rest) == 0))
			return true;
	}
	return false;
}

static bool bits_parse(uint64_t *ret_n, const char *text, uint64_t most)
{
	*ret_n = strtoull(text, NULL, 10);
	return *text && !text[strspn(text, DIGITS)] && *ret_n <= most;
}

static bool listen_parse(struct conf_listen *ret_listen, const char *word)
{
	const char *secure = text_after(word, "https://");

	ret_listen->is_tls = secure;
	return endpoint_parse(&ret_listen->at, secure ?: text_after(word, "http://") ?: word,
			      NULL) == 0;
}

/* As browsers send it: in lower case, and without the scheme's own port. */
static bool origin_parse(const char **ret_origin, char *word, struct cell_arena *arena)
{
	const char *host = strstr(word, "://");
	size_t len = starts_with(word, "https:")  ? len_before(word, ":443")
		     : starts_with(word, "http:") ? len_before(word, ":80")
						  : 0;

	*ret_origin = cell_arena_strndup(arena, word, len ?: strlen(word));
	if (!host || host == word)
		return *ret_origin && strcmp(word, "*") == 0;
	host += 3;
	return *ret_origin && *host &&
	       !host[strspn(host, "abcdefghijklmnopqrstuvwxyz-_.:[]" DIGITS)];
}

static bool network_parse(struct conf_network *ret_network, const char *word)
{
	size_t len = strcspn(word, "/");
	unsigned most = strchr(word, ':') ? 128 : 32;
	uint64_t bits = most;

	if (!http_ip_parse(&ret_network->at, word, len) || ret_network->at.port ||
	    (word[len] && !bits_parse(&bits, word + len + 1, most)))
		return false;
	ret_network->bits = (unsigned)bits + 128 - most;
	return true;
}

static int listen_add(struct setting_reader *reader, char *word)
{
	struct http_conf *conf = reader->target;
	struct conf_listen *item = array_push(reader->arena, conf->listen, conf->n_listen);

	if (!item)
		return setting_no_memory(reader);
	if (conf->n_listen > CONF_LISTEN_MAX || !listen_parse(item, word))
		return setting_refuse(reader);
	return 0;
}

static int origin_add(struct setting_reader *reader, char *word)
{
	struct http_conf *conf = reader->target;
	const char **item = array_push(reader->arena, conf->origins, conf->n_origins);

	if (!item)
		return setting_no_memory(reader);
	if (!origin_parse(item, word, reader->arena))
		return setting_refuse(reader);
	return 0;
}

static int proxy_add(struct setting_reader *reader, char *word)
{
	struct http_conf *conf = reader->target;
	struct conf_network *item = array_push(reader->arena, conf->proxies, conf->n_proxies);

	if (!item)
		return setting_no_memory(reader);
	if (!network_parse(item, word))
		return setting_refuse(reader);
	return 0;
}

#define AT(member) SETTING_AT(struct http_conf, member)
#define TIMEOUT    .unit_ns = SETTING_S, .min = 1, .max = 86400
static const struct setting rows[] = {
	{ "http", "listen", .take = listen_add, .list = SETTING_COMMAS,
	  .rule = "addresses like 127.0.0.1:8080 or https://[::]:8443; no host names, and "
		  "at most 16" },
	{ "http", "origins", .take = origin_add, .list = SETTING_COMMAS,
	  .rule = "* or origins like https://app.example.org, without a path" },
	{ "http", "proxies", .take = proxy_add, .list = SETTING_COMMAS,
	  .rule = "addresses like 127.0.0.1, or networks like 10.0.0.0/8" },
	{ "http", "access-log", SETTING_BOOL, AT(has_access_log) },
	{ "http", "max-body", SETTING_SIZE, AT(body_max), .min = 1 << 10, .max = 16 << 20 },
	{ "http", "max-connections", SETTING_NUMBER, AT(connections_max), .min = 1,
	  .max = 1000000 },
	{ "http", "client-timeout", SETTING_TIME, AT(client_timeout_s), TIMEOUT },
	{ "http", "idle-timeout", SETTING_TIME, AT(idle_timeout_s), TIMEOUT },
	{ 0 },
};

int http_conf_parse(struct http_conf *ret_conf, const char *path, const char *text,
		    size_t len, struct cell_arena *arena, struct cell_error *err)
{
	struct http_conf conf = { .body_max = 4 << 20,
				  .connections_max = 16384,
				  .client_timeout_s = 30,
				  .idle_timeout_s = 75 };
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-http(8)",
					 .target = &conf,
					 .arena = arena };
	int r = setting_parse(&reader, text, len);

	if (r == 0)
		*ret_conf = conf;
	return r;
}

int http_conf_add_listen(struct http_conf *conf, const char *text, struct cell_arena *arena,
			 struct cell_error *err)
{
	struct conf_listen wanted = { .is_from_variable = true }, *item;

	if (!listen_parse(&wanted, text))
		return cell_fail(err, -EINVAL,
				 "%s: '%.60s' is not an address like 0.0.0.0:8080",
				 CONF_LISTEN_VARIABLE, text);
	for (size_t i = 0; i < conf->n_listen; i++)
		if (endpoint_is_equal(&conf->listen[i].at, &wanted.at) &&
		    conf->listen[i].is_tls == wanted.is_tls)
			return 0;
	if (conf->n_listen == CONF_LISTEN_MAX)
		return cell_fail(err, -E2BIG,
				 "%s: http.conf already has the limit of %d addresses",
				 CONF_LISTEN_VARIABLE, CONF_LISTEN_MAX);
	item = array_push(arena, conf->listen, conf->n_listen);
	if (!item)
		return cell_fail(err, -ENOMEM, "%s: out of memory", CONF_LISTEN_VARIABLE);
	*item = wanted;
	return 0;
}
