#include "conf.h"

#include <cell/internal/address.h>
#include <cell/internal/guess.h>
#include <cell/internal/inifile.h>
#include <cell/internal/units.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define SIZE_MIN_BYTES (UINT64_C(1) << 20)
#define RATE_MAX       1000000
/* A network's daily quota, as a part of the store. */
#define QUOTA_PARTS 1024

enum key { LISTEN, BOOTSTRAP, PEERS, SERVE, MAX_SIZE, RATE, REFRESH, REPUBLISH, KEYS };

static const char *const names[KEYS] = { "listen",   "bootstrap", "peers",   "serve",
					 "max-size", "rate",      "refresh", "republish" };

struct parser {
	struct inifile file;
	struct conf conf;
	enum key key;         /* the last one */
	unsigned lines[KEYS]; /* where each is set; 0: nowhere */
};

struct conf conf_default(void)
{
	struct conf conf = { .max_bytes = UINT64_C(1) << 30, .kad = kad_config_default() };

	conf.kad.quota_bytes = conf.max_bytes / QUOTA_PARTS;
	return conf;
}

/* ---- nodes to join through ---- */

#define DIGITS "0123456789"

/* "10.1", "192.0.2.300" and "0x7f" are mistyped addresses: no name ends with a number. */
static bool is_host_name(const char *text, size_t len)
{
	const char *last = text;

	if (len == 0 || len >= CONF_HOST_SIZE || *text == '.' || *text == '-' ||
	    strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_." DIGITS) !=
		    len)
		return false;
	for (size_t i = 0; i + 1 < len; i++)
		last = text[i] == '.' ? text + i + 1 : last;
	return strspn(last, DIGITS ".") < len - (size_t)(last - text) &&
	       strncasecmp(last, "0x", 2) != 0;
}

static bool name_parse(struct conf_name *ret_name, const char *text)
{
	size_t len = strcspn(text, ":");
	const char *digits = text + len + 1;
	unsigned long port = CONF_PORT;

	if (text[len])
		port = digits[strspn(digits, DIGITS)] ? 0 : strtoul(digits, NULL, 10);
	if (!is_host_name(text, len) || port == 0 || port > UINT16_MAX)
		return false;
	*ret_name = (struct conf_name){ .port = (uint16_t)port };
	memcpy(ret_name->host, text, len);
	return true;
}

int conf_seeds_add(struct conf_seeds *seeds, const char *text, struct cell_error *err)
{
	char whole[ADDRESS_TEXT_SIZE];
	struct endpoint at;
	int r;

	if (seeds->addresses.n + seeds->n_names == CONF_BOOTSTRAP_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "bootstrap takes at most %d addresses", CONF_BOOTSTRAP_MAX);
	if (name_parse(&seeds->names[seeds->n_names], text)) {
		seeds->n_names++;
		return 0;
	}
	(void)snprintf(whole, sizeof whole,
		       *text != '[' && strchr(text, ':') ? "[%.60s]:%d" : "%.60s:%d", text,
		       CONF_PORT);
	if (endpoint_parse(&at, whole, NULL) == 0)
		text = whole;
	else if (endpoint_parse(&at, text, NULL) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is not an address (like one.example.org, "
				 "192.0.2.1:7511 or [::1]:7511)",
				 text);
	r = endpoint_parse_peer(&at, text, err);
	if (r == 0)
		seeds->addresses.items[seeds->addresses.n++] = at;
	return r;
}

/* ---- the file ---- */

static int seeds_parse(struct parser *parser, char *value)
{
	struct cell_error err;
	char *at = value, *word;
	size_t column;

	while ((word = inifile_word(&parser->file, value, &at, true, &column)))
		if (conf_seeds_add(&parser->conf.bootstrap, word, &err) < 0)
			return inifile_fail(&parser->file, column, "%s", err.text);
	return parser->file.failed;
}

static int refuse(struct parser *parser, const char *rule)
{
	return inifile_fail(&parser->file, parser->file.value_column, "%s must be %s",
			    names[parser->key], rule);
}

static int endpoints_parse(struct parser *parser, struct conf_endpoints *list, unsigned max,
			   char *value)
{
	struct cell_error err;
	char *at = value, *word;
	size_t column;

	while ((word = inifile_word(&parser->file, value, &at, true, &column))) {
		if (list->n == max)
			return inifile_fail(&parser->file, column,
					    "%s takes at most %u address%s",
					    names[parser->key], max, max == 1 ? "" : "es");
		if ((parser->key == LISTEN
			     ? endpoint_parse
			     : endpoint_parse_peer)(&list->items[list->n++], word, &err) < 0)
			return inifile_fail(&parser->file, column, "%s", err.text);
	}
	return parser->file.failed;
}

static int period_parse(struct parser *parser, uint64_t *ret_us, const char *value)
{
	uint64_t ns;

	if (cell_duration_parse(value, &ns) < 0 || ns / 1000 < KAD_SECOND_US ||
	    ns / 1000 > 24 * 3600 * KAD_SECOND_US)
		return refuse(parser, "a time from 1s to 24h");
	*ret_us = ns / 1000;
	return 0;
}

static int value_parse(struct parser *parser, char *value)
{
	struct conf *conf = &parser->conf;
	unsigned long rate;
	char *end;

	switch (parser->key) {
	case LISTEN: return endpoints_parse(parser, &conf->listen, 1, value);
	case BOOTSTRAP: return seeds_parse(parser, value);
	case PEERS: return endpoints_parse(parser, &conf->peers, CONF_PEERS_MAX, value);
	case SERVE:
		conf->kad.is_client = strcasecmp(value, "no") == 0;
		return conf->kad.is_client || strcasecmp(value, "yes") == 0
			       ? 0
			       : refuse(parser, "yes or no");
	case MAX_SIZE:
		if (cell_size_parse(value, &conf->max_bytes) < 0 ||
		    conf->max_bytes < SIZE_MIN_BYTES)
			return refuse(parser, "a size of 1M or more");
		conf->kad.quota_bytes = conf->max_bytes / QUOTA_PARTS;
		return 0;
	case RATE:
		rate = strtoul(value, &end, 10);
		conf->kad.rate = (uint32_t)rate;
		return *end || rate < 10 || rate > RATE_MAX
			       ? refuse(parser, "a number from 10 to 1000000")
			       : 0;
	case REFRESH: return period_parse(parser, &conf->kad.refresh_us, value);
	default: return period_parse(parser, &conf->kad.republish_us, value);
	}
}

static int key_find(struct parser *parser, const char *name, size_t column)
{
	struct guess guess = { .word = name };

	for (parser->key = 0; parser->key < KEYS; parser->key++) {
		if (strcmp(name, names[parser->key]) == 0)
			return 0;
		guess_try(&guess, names[parser->key]);
	}
	return inifile_fail_key(&parser->file, column, name, guess.best, "cell-dht(8)");
}

static int on_value(void *userdata, const char *name, size_t column, char *value)
{
	struct parser *parser = userdata;
	int r = name ? key_find(parser, name, column) : 0;

	if (r < 0)
		return r;
	/* Lists add up. */
	if (parser->lines[parser->key] && parser->key != BOOTSTRAP && parser->key != PEERS)
		return inifile_fail(&parser->file, column, "%s is already set on line %u",
				    names[parser->key], parser->lines[parser->key]);
	parser->lines[parser->key] = parser->file.line_number;
	return value_parse(parser, value);
}

static int on_section(void *userdata, const char *name, size_t column)
{
	struct parser *parser = userdata;

	return strcmp(name, "dht") == 0
		       ? 0
		       : inifile_fail(&parser->file, column,
				      "unknown section [%s]; there is only [dht]",
				      inifile_show(name).text);
}

int conf_parse(struct conf *ret_conf, const char *path, const char *text, size_t len,
	       struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value },
		.conf = conf_default(),
	};
	int r = inifile_parse(&parser.file, text, len);

	if (r == 0)
		*ret_conf = parser.conf;
	return r;
}

static char *endpoints_print(char *at, enum key key, const struct conf_endpoints *list)
{
	char text[ADDRESS_TEXT_SIZE];

	for (unsigned i = 0; i < list->n; i++)
		at += sprintf(at, "%s = %s\n", names[key],
			      endpoint_print(text, &list->items[i]));
	return at;
}

void conf_print(char out[CONF_TEXT_MAX], const struct conf *conf)
{
	char *at = stpcpy(
		out,
		"; The cell dht writes this file. Your settings go into dht.conf.\n[dht]\n");

	at = endpoints_print(at, LISTEN, &conf->listen);
	at = endpoints_print(at, BOOTSTRAP, &conf->bootstrap.addresses);
	for (unsigned i = 0; i < conf->bootstrap.n_names; i++)
		at += sprintf(at, "%s = %s:%u\n", names[BOOTSTRAP],
			      conf->bootstrap.names[i].host, conf->bootstrap.names[i].port);
	(void)endpoints_print(at, PEERS, &conf->peers);
}
