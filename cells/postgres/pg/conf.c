#include "conf.h"

#include <cell/internal/text.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct parser {
	struct inifile file;
	struct conf *conf;
	char *unused; /* of conf->text */
};

static int number(struct inifile *file, unsigned *ret, const char *key, const char *value,
		  unsigned max)
{
	char *end;
	unsigned long n = strtoul(value, &end, 10);

	if (*end || !isdigit((unsigned char)*value) || n < 1 || n > max)
		return inifile_fail(file, file->value_column, "%s is a number from 1 to %u",
				    key, max);
	*ret = (unsigned)n;
	return 0;
}

static int secret_name(struct inifile *file, struct conf *conf, const char *value)
{
	if (!cell_name_is_valid(value))
		return inifile_fail(
			file, file->value_column,
			"password-secret is the name of a secret, such as db-password");
	(void)snprintf(conf->password_secret, sizeof conf->password_secret, "%s", value);
	return 0;
}

static const char *keep(struct parser *parser, const char *word)
{
	const char *copy = parser->unused;

	parser->unused = stpcpy(parser->unused, word) + 1;
	return copy;
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct parser *parser = userdata;
	struct inifile *file = &parser->file;
	struct conf *conf = parser->conf;

	if (strcmp(key, "pool") == 0)
		return number(file, &conf->pool, key, value, CONF_POOL_MAX);
	if (strcmp(key, "wait") == 0)
		return number(file, &conf->wait_ms, key, value, CONF_WAIT_MAX);
	if (strcmp(key, "pause") == 0)
		return number(file, &conf->pause_s, key, value, CONF_PAUSE_MAX);
	if (strcmp(key, "password-secret") == 0)
		return secret_name(file, conf, value);
	for (size_t i = 0; i < conf->n_words; i++)
		if (strcmp(conf->words[i].key, key) == 0)
			return inifile_fail(file, column, "%.40s is on line %u already", key,
					    conf->words[i].line);
	if (conf->n_words == CONF_WORDS_MAX)
		return inifile_fail(file, column, "more than %d settings", CONF_WORDS_MAX);
	if (strlen(key) + strlen(value) + 2 >
	    (size_t)(conf->text + sizeof conf->text - parser->unused))
		return inifile_fail(file, column, "the settings are too long");
	if (strcmp(key, "password") == 0 || strcmp(key, "sslpassword") == 0)
		conf->has_password = true;
	conf->words[conf->n_words++] =
		(struct conf_word){ keep(parser, key), keep(parser, value),
				    file->line_number };
	return 0;
}

/* Most of libpq's values may have any character. These cannot. */
static bool is_text(void *, const char *key)
{
	static const char *const plain[] = {
		"pool",     "wait", "pause",   "password-secret", "host",
		"hostaddr", "port", "sslmode", "connect_timeout", "target_session_attrs"
	};

	if (strings_have(plain, sizeof plain / sizeof *plain, key))
		return false;
	return true;
}

int conf_parse(struct conf *ret, const char *path, const char *text, size_t len,
	       struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_value = on_value,
			  .is_text = is_text,
			  .quotes = "'",
			  .allows_empty = true },
		.conf = ret,
		.unused = ret->text,
	};
	int r;

	memset(ret, 0, sizeof *ret);
	ret->pool = CONF_POOL_DEFAULT;
	ret->wait_ms = CONF_WAIT_DEFAULT;
	ret->pause_s = CONF_PAUSE_DEFAULT;
	if (len >= sizeof ret->text)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s is longer than %zu bytes",
				 path, sizeof ret->text - 1);
	r = inifile_parse(&parser.file, text, len);
	for (size_t i = 0; !r && *ret->password_secret && i < ret->n_words; i++)
		if (strcmp(ret->words[i].key, "password") == 0)
			r = inifile_fail_at(&parser.file, ret->words[i].line, 1,
					    "set password or password-secret, not both");
	ret->warning = parser.file.warning;
	return r;
}

void conf_wipe(struct conf *conf)
{
	explicit_bzero(conf, sizeof *conf);
}

/* ---- several servers --------------------------------------------------------------- */

static size_t items(const char *list)
{
	size_t n = *list != '\0';

	for (; *list; list++)
		n += *list == ',';
	return n;
}

/* Item I of LIST, or its only one. False: it does not fit. */
static bool item_copy(char *out, size_t size, const char *list, size_t i)
{
	size_t len;

	if (items(list) > 1)
		for (; i; i--)
			list += strcspn(list, ",") + 1;
	len = strcspn(list, ",");
	return (size_t)snprintf(out, size, "%.*s", (int)len, list) < size;
}

int conf_hosts(struct conf_host *ret, size_t *ret_n, const char *names, const char *addresses,
	       const char *ports, struct cell_error *err)
{
	size_t n_names = items(names), n_addresses = items(addresses), n_ports = items(ports);
	size_t n = n_addresses > n_names ? n_addresses : n_names;

	n = n ? n : 1;
	if (n > CONF_HOSTS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%zu hosts, at most %d", n,
				 CONF_HOSTS_MAX);
	if (n_names && n_addresses && n_names != n_addresses)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "host has %zu names, hostaddr %zu addresses", n_names,
				 n_addresses);
	if (n_ports > 1 && n_ports != n)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "port has %zu numbers, for %zu host%s", n_ports, n,
				 n == 1 ? "" : "s");
	for (size_t i = 0; i < n; i++)
		if (!item_copy(ret[i].name, sizeof ret[i].name, names, i) ||
		    !item_copy(ret[i].address, sizeof ret[i].address, addresses, i) ||
		    !item_copy(ret[i].port, sizeof ret[i].port, ports, i))
			return cell_fail(err, CELL_INVALID_ARGUMENT, "host %zu is too long",
					 i + 1);
	*ret_n = n;
	return 0;
}
