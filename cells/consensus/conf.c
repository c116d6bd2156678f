#include "conf.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/guess.h>
#include <cell/internal/units.h>
#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define TIME_MAX_MS    60000
#define SIZE_MIN_BYTES (UINT64_C(1) << 20)
/* So that one late heartbeat starts no election. */
#define HEARTBEATS_MIN 3

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS  "0123456789"

#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

/* ---- Values ---- */

static int backend_parse(void *member, char *value, struct cell_error *err)
{
	bool is_etcd = strcmp(value, "etcd") == 0;

	if (!is_etcd && strcmp(value, "raft") != 0)
		return invalid(err, "must be raft or etcd");
	*(enum conf_backend *)member = is_etcd ? CONF_ETCD : CONF_RAFT;
	return 0;
}

static int time_parse(void *member, char *value, struct cell_error *err)
{
	uint64_t ns;
	int r = cell_duration_parse(value, &ns);

	if (r == -EINVAL && *value && !value[strspn(value, DIGITS ".")])
		return invalid(err, "'%.20s' has no unit; did you mean '%.20sms'?", value,
			       value);
	if (r < 0 || ns < 1000000 || ns / 1000000 > TIME_MAX_MS)
		return invalid(err, "must be a time from 1ms to %ds", TIME_MAX_MS / 1000);
	*(uint64_t *)member = ns / 1000000;
	return 0;
}

static int size_parse(void *member, char *value, struct cell_error *err)
{
	uint64_t *bytes = member;

	if (cell_size_parse(value, bytes) < 0 || (*bytes && *bytes < SIZE_MIN_BYTES))
		return invalid(err, "must be a size of 1M or more, or 0 for the default");
	return 0;
}

static int text_parse(void *member, char *value, struct cell_error *err)
{
	if (snprintf(member, CONF_TEXT_MAX, "%s", value) >= CONF_TEXT_MAX)
		return invalid(err, "is longer than %d bytes", CONF_TEXT_MAX - 1);
	return 0;
}

/* Step over WORD, if *AT begins with it. */
static bool skip(char **at, const char *word)
{
	if (strncmp(*at, word, strlen(word)) != 0)
		return false;
	*at += strlen(word);
	return true;
}

/* HOST:PORT or [ADDRESS]:PORT. */
static bool endpoint_parse(struct conf_endpoint *endpoint, char *at)
{
	bool is_v6 = skip(&at, "[");
	size_t len = strspn(at, is_v6 ? DIGITS "abcdefABCDEF:." : DIGITS LETTERS ".-_");
	unsigned long port;

	if (!len || len >= sizeof endpoint->host)
		return false;
	memcpy(endpoint->host, at, len);
	at += len;
	if (!skip(&at, is_v6 ? "]:" : ":") || !isdigit((unsigned char)*at))
		return false;
	port = strtoul(at, &at, 10);
	endpoint->port = (uint16_t)port;
	(void)skip(&at, "/");
	return !*at && port >= 1 && port <= UINT16_MAX;
}

static int endpoints_parse(void *member, char *value, struct cell_error *err)
{
	struct conf_etcd *etcd = member;
	char *rest;

	for (char *at = strtok_r(value, ", \t", &rest); at;
	     at = strtok_r(NULL, ", \t", &rest)) {
		bool has_tls = skip(&at, "https://");

		if (etcd->n_endpoints == CONF_ENDPOINTS_MAX)
			return invalid(err, "has more than %d addresses", CONF_ENDPOINTS_MAX);
		if ((!has_tls && !skip(&at, "http://")) ||
		    !endpoint_parse(&etcd->endpoints[etcd->n_endpoints], at))
			return invalid(
				err,
				"address %zu must be http://HOST:PORT or https://HOST:PORT",
				etcd->n_endpoints + 1);
		if (etcd->n_endpoints++ && has_tls != etcd->has_tls)
			return invalid(err, "must be all http or all https");
		etcd->has_tls = has_tls;
	}
	return etcd->n_endpoints ? 0 : invalid(err, "has no address");
}

/* ---- Keys ---- */

enum key {
	BACKEND,
	/* For raft. */
	HEARTBEAT,
	ELECTION_TIMEOUT,
	MAX_SIZE,
	/* For etcd. */
	ENDPOINTS,
	CA_FILE,
	CERT_FILE,
	KEY_FILE,
	USER,
	PASSWORD,
	PASSWORD_SECRET,
	PREFIX,
	TIMEOUT,
	N_KEYS
};

#define AT(member) offsetof(struct conf, member)

static const struct {
	const char *name;
	int (*parse)(void *member, char *value, struct cell_error *err);
	size_t offset;
} keys[N_KEYS] = {
	[BACKEND] = { "backend", backend_parse, AT(backend) },
	[HEARTBEAT] = { "heartbeat", time_parse, AT(heartbeat_ms) },
	[ELECTION_TIMEOUT] = { "election-timeout", time_parse, AT(election_ms) },
	[MAX_SIZE] = { "max-size", size_parse, AT(max_bytes) },
	[ENDPOINTS] = { "endpoints", endpoints_parse, AT(etcd) },
	[CA_FILE] = { "ca-file", text_parse, AT(etcd.ca_file) },
	[CERT_FILE] = { "cert-file", text_parse, AT(etcd.cert_file) },
	[KEY_FILE] = { "key-file", text_parse, AT(etcd.key_file) },
	[USER] = { "user", text_parse, AT(etcd.user) },
	[PASSWORD] = { "password", text_parse, AT(etcd.password) },
	[PASSWORD_SECRET] = { "password-secret", text_parse, AT(etcd.password_secret) },
	[PREFIX] = { "prefix", text_parse, AT(etcd.prefix) },
	[TIMEOUT] = { "timeout", time_parse, AT(etcd.timeout_ms) },
};

struct parser {
	struct inifile file;
	struct conf conf;
	unsigned line;          /* the one that an error of keys_check() is about */
	unsigned lines[N_KEYS]; /* where each key is set; 0 = nowhere */
};

static int key_set(struct parser *parser, enum key key, char *value, struct cell_error *err)
{
	int r;

	if (parser->lines[key])
		return invalid(err, "%s is already set on line %u", keys[key].name,
			       parser->lines[key]);
	parser->lines[key] = parser->file.line_number;
	r = keys[key].parse((char *)&parser->conf + keys[key].offset, value, err);
	return r < 0 ? cell_wrap(err, r, "%s", keys[key].name) : 0;
}

static int setting_parse(struct parser *parser, const char *name, char *value,
			 struct cell_error *err)
{
	struct guess guess = { .word = name };

	for (enum key key = 0; key < N_KEYS; key++) {
		if (strcmp(name, keys[key].name) == 0)
			return key_set(parser, key, value, err);
		guess_try(&guess, keys[key].name);
	}
	if (guess.best)
		return invalid(err, "unknown key '%.40s'; did you mean '%s'?", name,
			       guess.best);
	return invalid(err, "unknown key '%.40s'; see cell-consensus(5)", name);
}

static int needs(struct parser *parser, enum key key, bool is_met, const char *what,
		 struct cell_error *err)
{
	if (!parser->lines[key] || is_met)
		return 0;
	parser->line = parser->lines[key];
	return invalid(err, "%s needs %s", keys[key].name, what);
}

/* A key that would have no effect is a mistake: the owner expects something of it. */
static int keys_check(struct parser *parser, struct cell_error *err)
{
	const struct conf *conf = &parser->conf;
	const unsigned *has = parser->lines;
	bool is_etcd = conf->backend == CONF_ETCD;
	int r = needs(parser, BACKEND, !is_etcd || has[ENDPOINTS], "endpoints for etcd", err);

	for (enum key key = HEARTBEAT; !r && key < ENDPOINTS; key++)
		r = needs(parser, key, !is_etcd, "backend = raft", err);
	for (enum key key = ENDPOINTS; !r && key < N_KEYS; key++)
		r = needs(parser, key, is_etcd, "backend = etcd", err);
	for (enum key key = CA_FILE; !r && key <= KEY_FILE; key++)
		r = needs(parser, key, conf->etcd.has_tls, "https endpoints", err);
	r = r ? r : needs(parser, CERT_FILE, has[KEY_FILE], "key-file", err);
	r = r ? r : needs(parser, KEY_FILE, has[CERT_FILE], "cert-file", err);
	r = r ? r
	      : needs(parser, USER, has[PASSWORD] || has[PASSWORD_SECRET], "password", err);
	r = r ? r : needs(parser, PASSWORD, has[USER], "user", err);
	r = r ? r
	      : needs(parser, PASSWORD_SECRET, has[USER] && !has[PASSWORD],
		      "user, and no password", err);
	if (r || conf->election_ms >= HEARTBEATS_MIN * conf->heartbeat_ms)
		return r;
	parser->line = has[ELECTION_TIMEOUT] ? has[ELECTION_TIMEOUT] : has[HEARTBEAT];
	return invalid(err, "election-timeout must be at least %d heartbeats, %" PRIu64 "ms",
		       HEARTBEATS_MIN, HEARTBEATS_MIN * conf->heartbeat_ms);
}

/* ---- Lines ---- */

static int on_value(void *userdata, const char *name, size_t column, char *value)
{
	struct parser *parser = userdata;
	struct cell_error why;

	return setting_parse(parser, name, value, &why) < 0
		       ? inifile_fail(&parser->file, column, "%s", why.text)
		       : 0;
}

static bool is_text(void *, const char *name)
{
	return strcmp(name, keys[PASSWORD].name) == 0;
}

int conf_parse(struct conf *ret_conf, const char *text, size_t len, struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = CONF_FILE,
			  .err = err,
			  .userdata = &parser,
			  .on_value = on_value,
			  .is_text = is_text,
			  .quotes = "'\"" },
		.conf = { .heartbeat_ms = 50,
			  .election_ms = 300,
			  .etcd = { .prefix = "/cell/", .timeout_ms = 2000 } },
	};
	struct cell_error why;
	int r;

	if (len > CONF_FILE_MAX)
		return invalid(err, CONF_FILE " is longer than %d bytes", CONF_FILE_MAX);
	r = inifile_parse(&parser.file, text, len);
	if (r == 0 && keys_check(&parser, &why) < 0)
		r = inifile_fail_at(&parser.file, parser.line, 1, "%s", why.text);
	parser.conf.warning = parser.file.warning;
	if (r == 0)
		*ret_conf = parser.conf;
	explicit_bzero(&parser, sizeof parser);
	return r;
}

/* ---- The file ---- */

/* Returns how many bytes were read, or -errno. */
static ssize_t text_read(const char *path, char *text, size_t size, struct stat *ret_stat)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	return fd < 0 || fstat(fd, ret_stat) < 0 ? -errno : file_read_text_fd(fd, text, size);
}

int conf_load(struct conf *ret_conf, const char *dir, struct cell_error *err)
{
	char path[PATH_MAX], text[CONF_FILE_MAX + 2] = "";
	struct stat st = { .st_mode = S_IFREG };
	ssize_t n;
	int r;

	(void)snprintf(path, sizeof path, "%s/" CONF_FILE, dir);
	n = text_read(path, text, sizeof text, &st);
	/* A link that leads out of the sandbox must not count as "no settings". */
	if (n == -ENOENT && lstat(path, &st) < 0)
		n = 0;
	if (!S_ISREG(st.st_mode))
		return invalid(err, CONF_FILE " must be a regular file in the state folder");
	if (n < 0)
		return cell_fail(err, (int)n, CONF_FILE ": %s", strerror((int)-n));
	r = conf_parse(ret_conf, text, (size_t)n, err);
	explicit_bzero(text, sizeof text);
	if (r < 0)
		return r;
	if (*ret_conf->etcd.password && (st.st_mode & 077))
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 CONF_FILE
				 " has a password, and others may read it: chmod 600");
	ret_conf->dir = dir;
	return 0;
}
