#include "conf.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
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

	if (cell_duration_parse(value, &ns) < 0 || ns < 1000000 || ns / 1000000 > TIME_MAX_MS)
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
	[PREFIX] = { "prefix", text_parse, AT(etcd.prefix) },
	[TIMEOUT] = { "timeout", time_parse, AT(etcd.timeout_ms) },
};

struct parser {
	struct conf conf;
	unsigned line;                /* the one that an error is about */
	unsigned lines[N_KEYS];       /* where each key is set; 0 = nowhere */
	char text[CONF_FILE_MAX + 1]; /* a copy, to cut into words */
};

static int key_set(struct parser *parser, enum key key, char *value, struct cell_error *err)
{
	int r;

	if (parser->lines[key])
		return invalid(err, "%s is already set on line %u", keys[key].name,
			       parser->lines[key]);
	if (!*value)
		return invalid(err, "%s has no value", keys[key].name);
	parser->lines[key] = parser->line;
	r = keys[key].parse((char *)&parser->conf + keys[key].offset, value, err);
	return r < 0 ? cell_wrap(err, r, "%s", keys[key].name) : 0;
}

static int setting_parse(struct parser *parser, const char *name, char *value,
			 struct cell_error *err)
{
	struct guess guess = { .word = name };

	if (!*name || name[strspn(name, DIGITS LETTERS ".-_")])
		return invalid(err, "expected KEY = VALUE");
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
	r = r ? r : needs(parser, USER, has[PASSWORD], "password", err);
	r = r ? r : needs(parser, PASSWORD, has[USER], "user", err);
	if (r || conf->election_ms >= HEARTBEATS_MIN * conf->heartbeat_ms)
		return r;
	parser->line = has[ELECTION_TIMEOUT] ? has[ELECTION_TIMEOUT] : has[HEARTBEAT];
	return invalid(err, "election-timeout must be at least %d heartbeats, %" PRIu64 "ms",
		       HEARTBEATS_MIN, HEARTBEATS_MIN * conf->heartbeat_ms);
}

/* ---- Lines ---- */

static char *trim(char *text)
{
	char *end = text + strlen(text);

	while (end > text && isspace((unsigned char)end[-1]))
		*--end = '\0';
	return text + strspn(text, " \t");
}

/* A comment that became part of a prefix would silently select another store. */
static bool has_comment(const char *value)
{
	for (const char *at = value; *at; at++)
		if (isblank((unsigned char)at[0]) && (at[1] == '#' || at[1] == ';'))
			return true;
	return false;
}

static int line_parse(struct parser *parser, char *line, struct cell_error *err)
{
	char *value;

	for (const char *at = line; *at; at++)
		if (iscntrl((unsigned char)*at) && *at != '\t')
			return invalid(err, "the line has a control character, 0x%02x", *at);
	if (!*line || *line == '#' || *line == ';')
		return 0;
	value = strchr(line, '=');
	if (!value)
		return invalid(err, "expected KEY = VALUE");
	*value = '\0';
	value = trim(value + 1);
	if (*value == '\'' || *value == '"') {
		char *last = value + strlen(value) - 1;

		if (last == value || *last != *value)
			return invalid(err, "the closing quote is missing");
		*last = '\0';
		value++;
	} else if (has_comment(value)) {
		return invalid(err, "a comment needs a line of its own; or quote the value");
	}
	return setting_parse(parser, trim(line), value, err);
}

static int lines_parse(struct parser *parser, size_t len, struct cell_error *err)
{
	char *at = parser->text, *end = at + len;
	int r = 0;

	(void)skip(&at, "\xef\xbb\xbf"); /* a byte order mark */
	while (!r && at < end) {
		char *stop = at + strcspn(at, "\n");

		parser->line++;
		if (stop < end && !*stop)
			return invalid(err,
				       "the line has a NUL byte; the file must be UTF-8");
		*stop = '\0';
		r = line_parse(parser, trim(at), err);
		at = stop + 1;
	}
	return r ? r : keys_check(parser, err);
}

int conf_parse(struct conf *ret_conf, const char *text, size_t len, struct cell_error *err)
{
	struct parser parser = {
		.conf = { .heartbeat_ms = 50,
			  .election_ms = 300,
			  .etcd = { .prefix = "/cell/", .timeout_ms = 2000 } },
	};
	int r;

	if (len > CONF_FILE_MAX)
		return invalid(err, CONF_FILE " is longer than %d bytes", CONF_FILE_MAX);
	memcpy(parser.text, text, len);
	r = lines_parse(&parser, len, err);
	if (r < 0)
		(void)cell_wrap(err, r, CONF_FILE ":%u", parser.line);
	else
		*ret_conf = parser.conf;
	explicit_bzero(&parser, sizeof parser);
	return r;
}

/* ---- The file ---- */

/* Returns how many bytes were read, or -errno. */
static ssize_t file_read(const char *path, char *text, size_t size, struct stat *ret_stat)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n = fd < 0 || fstat(fd, ret_stat) < 0 ? -1 : read(fd, text, size);

	return n < 0 ? -errno : n;
}

int conf_load(struct conf *ret_conf, const char *dir, struct cell_error *err)
{
	char path[PATH_MAX], text[CONF_FILE_MAX + 1] = "";
	struct stat st = { .st_mode = S_IFREG };
	ssize_t n;
	int r;

	(void)snprintf(path, sizeof path, "%s/" CONF_FILE, dir);
	n = file_read(path, text, sizeof text, &st);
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
