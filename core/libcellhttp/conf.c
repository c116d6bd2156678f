#include "conf.h"

#include <cell/internal/address.h>
#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/inifile.h>
#include <cell/internal/text.h>
#include <cell/internal/units.h>
#include <stdio.h>
#include <strings.h>

#define DIGITS    "0123456789"
#define SECOND_NS UINT64_C(1000000000)

/* The lists come first. */
enum key { LISTEN, ORIGINS, PROXIES, ACCESS_LOG, BODY, CONNECTIONS, CLIENT, IDLE, KEYS };

static const struct {
	const char *name, *rule;
} keys[KEYS] = {
	{ "listen", "addresses like 127.0.0.1:8080 or https://[::]:8443; no host names, and "
		    "at most 16" },
	{ "origins", "* or origins like https://app.example.org, without a path" },
	{ "proxies", "addresses like 127.0.0.1, or networks like 10.0.0.0/8" },
	{ "access-log", "yes or no" },
	{ "max-body", "a size from 1K to 16M" },
	{ "max-connections", "a number from 1 to 1000000" },
	{ "client-timeout", "a time with a unit, from 1s to 24h" },
	{ "idle-timeout", "a time with a unit, from 1s to 24h" },
};

struct parser {
	struct inifile file;
	struct cell_arena *arena;
	struct http_conf conf;
	enum key key;         /* the last one */
	unsigned lines[KEYS]; /* where each is set; 0: nowhere */
};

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

static bool number_parse(uint64_t *ret_n, const char *text, uint64_t least, uint64_t most)
{
	*ret_n = strtoull(text, NULL, 10);
	return *text && !text[strspn(text, DIGITS)] && *ret_n >= least && *ret_n <= most;
}

static bool seconds_parse(uint64_t *ret_s, const char *text)
{
	uint64_t ns = 0;

	(void)cell_duration_parse(text, &ns);
	*ret_s = ns / SECOND_NS;
	return *ret_s >= 1 && *ret_s <= 24 * 3600;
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
	    (word[len] && !number_parse(&bits, word + len + 1, 0, most)))
		return false;
	ret_network->bits = (unsigned)bits + 128 - most;
	return true;
}

/* One value, or one word of a list. */
static bool value_parse(struct parser *parser, char *text)
{
	struct cell_arena *arena = parser->arena;
	struct http_conf *conf = &parser->conf;
	void *item;

	switch (parser->key) {
	case LISTEN:
		item = array_push(arena, conf->listen, conf->n_listen);
		return item && conf->n_listen <= CONF_LISTEN_MAX && listen_parse(item, text);
	case ORIGINS:
		item = array_push(arena, conf->origins, conf->n_origins);
		return item && origin_parse(item, text, arena);
	case PROXIES:
		item = array_push(arena, conf->proxies, conf->n_proxies);
		return item && network_parse(item, text);
	case ACCESS_LOG:
		conf->has_access_log = strcasecmp(text, "yes") == 0;
		return conf->has_access_log || strcasecmp(text, "no") == 0;
	case BODY:
		return cell_size_parse(text, &conf->body_max) == 0 &&
		       conf->body_max >= 1 << 10 && conf->body_max <= 16 << 20;
	case CONNECTIONS: return number_parse(&conf->connections_max, text, 1, 1000000);
	case CLIENT: return seconds_parse(&conf->client_timeout_s, text);
	default: return seconds_parse(&conf->idle_timeout_s, text);
	}
}

static int value_take(struct parser *parser, char *text, size_t column)
{
	if (value_parse(parser, text))
		return 0;
	return inifile_fail(&parser->file, column, "%s must be %s", keys[parser->key].name,
			    keys[parser->key].rule);
}

static int key_find(struct parser *parser, const char *name, size_t column)
{
	struct guess guess = { .word = name };

	for (parser->key = 0; parser->key < KEYS; parser->key++) {
		if (strcmp(name, keys[parser->key].name) == 0)
			return 0;
		guess_try(&guess, keys[parser->key].name);
	}
	return inifile_fail_key(&parser->file, column, name, guess.best, "cell-http(8)");
}

static int on_value(void *userdata, const char *name, size_t column, char *value)
{
	struct parser *parser = userdata;
	int r = name ? key_find(parser, name, column) : 0;
	char *at = value, *word;

	if (r < 0)
		return r;
	if (parser->key <= PROXIES) {
		while (!r && (word = inifile_word(&parser->file, value, &at, true, &column)))
			r = value_take(parser, word, column);
		return parser->file.failed;
	}
	if (parser->lines[parser->key])
		return inifile_fail(&parser->file, column, "%s is already set on line %u",
				    keys[parser->key].name, parser->lines[parser->key]);
	parser->lines[parser->key] = parser->file.line_number;
	return value_take(parser, value, parser->file.value_column);
}

static int on_section(void *userdata, const char *name, size_t column)
{
	struct parser *parser = userdata;

	if (strcmp(name, "http") == 0)
		return 0;
	return inifile_fail(&parser->file, column,
			    "unknown section [%s]; there is only [http]",
			    inifile_show(name).text);
}

int http_conf_parse(struct http_conf *ret_conf, const char *path, const char *text,
		    size_t len, struct cell_arena *arena, struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value },
		.arena = arena,
		.conf = { .body_max = 4 << 20,
			  .connections_max = 16384,
			  .client_timeout_s = 30,
			  .idle_timeout_s = 75 },
	};
	int r = inifile_parse(&parser.file, text, len);

	if (r == 0)
		*ret_conf = parser.conf;
	return r;
}
