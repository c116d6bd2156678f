#include "conf.h"

#include <cell/internal/setting.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPLICA_PREFIX "replica."

const char *conf_plain_key(const char *key)
{
	const char *name = text_after(key, REPLICA_PREFIX);
	const char *dot = name ? strrchr(name, '.') : NULL;

	return dot ? dot + 1 : key;
}

static int secret_check(struct setting_reader *reader, char *name)
{
	return cell_name_is_valid(name) ? 0 : setting_refuse(reader);
}

static const char *keep(char **unused, const char *word)
{
	const char *copy = *unused;

	*unused = stpcpy(*unused, word) + 1;
	return copy;
}

/* A setting of libpq. */
static int word_add(struct setting_reader *reader, char *value)
{
	struct inifile *file = &reader->file;
	struct conf *conf = reader->target;
	char **unused = reader->userdata; /* of conf->text */
	const char *key = file->key;
	size_t column = reader->key_column;

	for (size_t i = 0; i < conf->n_words; i++)
		if (strcmp(conf->words[i].key, key) == 0)
			return inifile_fail(file, column, "'%.40s' is on line %u already",
					    key, conf->words[i].line);
	if (conf->n_words == CONF_WORDS_MAX)
		return inifile_fail(file, column, "more than %d settings", CONF_WORDS_MAX);
	if (strlen(key) + strlen(value) + 2 >
	    (size_t)(conf->text + sizeof conf->text - *unused))
		return inifile_fail(file, column, "the settings are too long");
	if (strcmp(conf_plain_key(key), "password") == 0 ||
	    strcmp(conf_plain_key(key), "sslpassword") == 0)
		conf->has_password = true;
	conf->words[conf->n_words++] =
		(struct conf_word){ keep(unused, key), keep(unused, value),
				    file->line_number };
	return 0;
}

#define AT(member) SETTING_AT(struct conf, member)
static const struct setting rows[] = {
	{ NULL, "pool", SETTING_NUMBER, AT(pool), .min = 1, .max = CONF_POOL_MAX },
	{ NULL, "wait", SETTING_NUMBER, AT(wait_ms), .min = 1, .max = CONF_WAIT_MAX },
	{ NULL, "pause", SETTING_NUMBER, AT(pause_s), .min = 1, .max = CONF_PAUSE_MAX },
	{ NULL, "hold", SETTING_NUMBER, AT(hold_s), .min = 1, .max = CONF_PAUSE_MAX },
	{ NULL, "password-secret", SETTING_BUFFER, AT(password_secret), .take = secret_check,
	  .rule = "the name of a secret, such as db-password" },
	{ NULL, "*", .take = word_add },
	{ 0 },
};

/* Most of libpq's values may have any character. These cannot. */
static bool is_text(void *, const char *key)
{
	static const char *const plain[] = {
		"pool",     "wait", "pause",   "password-secret", "host",
		"hostaddr", "port", "sslmode", "connect_timeout", "target_session_attrs",
		"hold"
	};

	if (strings_have(plain, sizeof plain / sizeof *plain, conf_plain_key(key)))
		return false;
	return true;
}

int conf_parse(struct conf *ret, const char *path, const char *text, size_t len,
	       struct cell_error *err)
{
	char *unused = ret->text;
	struct setting_reader reader = {
		.file = { .path = path,
			  .err = err,
			  .is_text = is_text,
			  .quotes = "'",
			  .allows_empty = true },
		.rows = rows,
		.target = ret,
		.userdata = &unused,
		.repeat = SETTING_REPEAT_ALWAYS,
	};
	int r;

	memset(ret, 0, sizeof *ret);
	ret->pool = CONF_POOL_DEFAULT;
	ret->wait_ms = CONF_WAIT_DEFAULT;
	ret->pause_s = CONF_PAUSE_DEFAULT;
	ret->hold_s = CONF_HOLD_DEFAULT;
	if (len >= sizeof ret->text)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s is longer than %zu bytes",
				 path, sizeof ret->text - 1);
	r = setting_parse(&reader, text, len);
	for (size_t i = 0; !r && *ret->password_secret && i < ret->n_words; i++)
		if (strcmp(ret->words[i].key, "password") == 0)
			r = inifile_fail_at(&reader.file, ret->words[i].line, 1,
					    "set password or password-secret, not both");
	ret->warning = reader.file.warning;
	return r;
}

/* The last one counts, as it does for libpq. */
const char *conf_word(const struct conf *conf, const char *key)
{
	for (size_t i = conf->n_words; i-- > 0;)
		if (strcmp(conf->words[i].key, key) == 0)
			return conf->words[i].value;
	return NULL;
}

static bool is_of_replica(const char *key, const char *replica)
{
	const char *name = text_after(key, REPLICA_PREFIX);

	return name && text_after(name, replica) == conf_plain_key(key) - 1;
}

int conf_select(struct conf *conf, const char *replica, struct cell_error *err)
{
	static const char *const address[] = { "host", "hostaddr", "target_session_attrs" };
	struct conf_word all[CONF_WORDS_MAX];
	const size_t n = conf->n_words;

	memcpy(all, conf->words, sizeof all);
	conf->n_words = 0;
	for (size_t i = 0; i < n; i++) {
		if (replica &&
		    strings_have(address, sizeof address / sizeof *address, all[i].key))
			continue;
		if (conf_plain_key(all[i].key) == all[i].key)
			conf->words[conf->n_words++] = all[i];
	}
	if (!replica)
		return 0;
	for (size_t i = 0; i < n; i++) {
		if (!is_of_replica(all[i].key, replica))
			continue;
		all[i].key = conf_plain_key(all[i].key);
		conf->words[conf->n_words++] = all[i];
	}
	if (conf_word(conf, "password"))
		*conf->password_secret = '\0';
	if (!conf_word(conf, "host") && !conf_word(conf, "hostaddr"))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "add replica.%s.host to postgres.conf", replica);
	return 0;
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
