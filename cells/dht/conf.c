#include "conf.h"

#include <cell/internal/address.h>
#include <cell/internal/setting.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define SIZE_MIN_BYTES (UINT64_C(1) << 20)
#define RATE_MAX       1000000
/* A network's daily quota, as a part of the store. */
#define QUOTA_PARTS 1024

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
				 "a node joins through at most %d addresses",
				 CONF_BOOTSTRAP_MAX);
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

static int seed_add(struct setting_reader *reader, char *word)
{
	struct cell_error why;

	if (conf_seeds_add(setting_place(reader), word, &why) < 0)
		return setting_fail(reader, "%s", why.text);
	return 0;
}

static int listen_add(struct setting_reader *reader, char *word)
{
	struct conf_endpoints *list = setting_place(reader);
	struct cell_error why;

	if (list->n)
		return setting_fail(reader, "at most 1 address");
	if (endpoint_parse(&list->items[list->n++], word, &why) < 0)
		return setting_fail(reader, "%s", why.text);
	return 0;
}

static int peer_add(struct setting_reader *reader, char *word)
{
	struct conf_endpoints *list = setting_place(reader);
	struct cell_error why;

	if (list->n == CONF_PEERS_MAX)
		return setting_fail(reader, "at most %d addresses", CONF_PEERS_MAX);
	if (endpoint_parse_peer(&list->items[list->n++], word, &why) < 0)
		return setting_fail(reader, "%s", why.text);
	return 0;
}

struct values {
	struct conf conf;
	bool serves;
};

#define AT(member) SETTING_AT(struct values, conf.member)
#define PERIOD     .unit_ns = SETTING_US, .min = KAD_SECOND_US, .max = KAD_SECOND_US * 3600 * 24
static const struct setting rows[] = {
	{ "dht", "listen", AT(listen), .take = listen_add, .list = SETTING_COMMAS },
	{ "dht", "bootstrap", AT(bootstrap), .take = seed_add, .list = SETTING_COMMAS },
	{ "dht", "peers", AT(peers), .take = peer_add, .list = SETTING_COMMAS },
	{ "dht", "serve", SETTING_BOOL, SETTING_AT(struct values, serves) },
	{ "dht", "max-size", SETTING_SIZE, AT(max_bytes), .min = SIZE_MIN_BYTES },
	{ "dht", "rate", SETTING_NUMBER, AT(kad.rate), .min = 10, .max = RATE_MAX },
	{ "dht", "refresh", SETTING_TIME, AT(kad.refresh_us), PERIOD },
	{ "dht", "republish", SETTING_TIME, AT(kad.republish_us), PERIOD },
	{ 0 },
};

int conf_parse(struct conf *ret_conf, const char *path, const char *text, size_t len,
	       struct cell_error *err)
{
	struct values values = { .conf = conf_default(), .serves = true };
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-dht(8)",
					 .target = &values };
	int r = setting_parse(&reader, text, len);

	if (r < 0)
		return r;
	*ret_conf = values.conf;
	ret_conf->kad.is_client = !values.serves;
	ret_conf->kad.quota_bytes = ret_conf->max_bytes / QUOTA_PARTS;
	return 0;
}

static char *endpoints_print(char *at, const char *key, const struct conf_endpoints *list)
{
	char text[ADDRESS_TEXT_SIZE];

	for (unsigned i = 0; i < list->n; i++)
		at += sprintf(at, "%s = %s\n", key, endpoint_print(text, &list->items[i]));
	return at;
}

void conf_print(char out[CONF_TEXT_MAX], const struct conf *conf)
{
	char *at = stpcpy(
		out,
		"; The cell dht writes this file. Your settings go into dht.conf.\n[dht]\n");

	at = endpoints_print(at, "listen", &conf->listen);
	at = endpoints_print(at, "bootstrap", &conf->bootstrap.addresses);
	for (unsigned i = 0; i < conf->bootstrap.n_names; i++)
		at += sprintf(at, "bootstrap = %s:%u\n", conf->bootstrap.names[i].host,
			      conf->bootstrap.names[i].port);
	(void)endpoints_print(at, "peers", &conf->peers);
}
