#include "conf.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/setting.h>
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

static int endpoint_add(struct setting_reader *reader, char *at)
{
	struct conf_etcd *etcd = setting_place(reader);
	bool has_tls = skip(&at, "https://");

	if (etcd->n_endpoints == CONF_ENDPOINTS_MAX)
		return setting_fail(reader, "at most %d addresses", CONF_ENDPOINTS_MAX);
	if ((!has_tls && !skip(&at, "http://")) ||
	    !endpoint_parse(&etcd->endpoints[etcd->n_endpoints], at))
		return setting_fail(
			reader, "address %zu must be http://HOST:PORT or https://HOST:PORT",
			etcd->n_endpoints + 1);
	if (etcd->n_endpoints++ && has_tls != etcd->has_tls)
		return setting_fail(reader, "must be all http or all https");
	etcd->has_tls = has_tls;
	return 0;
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

static const char *const backends[] = { "raft", "etcd", NULL };

#define AT(member) SETTING_AT(struct conf, member)
#define MS(member)                                                                           \
	SETTING_TIME, AT(member), .unit_ns = SETTING_MS, .min = 1, .max = TIME_MAX_MS
#define SIZE_RULE "a size of at least 1M, or 0 for the default"
static const struct setting rows[N_KEYS + 1] = {
	[BACKEND] = { NULL, "backend", SETTING_CHOICE, AT(backend), .choices = backends },
	[HEARTBEAT] = { NULL, "heartbeat", MS(heartbeat_ms) },
	[ELECTION_TIMEOUT] = { NULL, "election-timeout", MS(election_ms) },
	[MAX_SIZE] = { NULL, "max-size", SETTING_SIZE, AT(max_bytes), .rule = SIZE_RULE },
	[ENDPOINTS] = { NULL, "endpoints", AT(etcd), .take = endpoint_add,
			.list = SETTING_COMMAS },
	[CA_FILE] = { NULL, "ca-file", SETTING_BUFFER, AT(etcd.ca_file) },
	[CERT_FILE] = { NULL, "cert-file", SETTING_BUFFER, AT(etcd.cert_file) },
	[KEY_FILE] = { NULL, "key-file", SETTING_BUFFER, AT(etcd.key_file) },
	[USER] = { NULL, "user", SETTING_BUFFER, AT(etcd.user) },
	[PASSWORD] = { NULL, "password", SETTING_BUFFER, AT(etcd.password), .is_text = true },
	[PASSWORD_SECRET] = { NULL, "password-secret", SETTING_BUFFER,
			      AT(etcd.password_secret) },
	[PREFIX] = { NULL, "prefix", SETTING_BUFFER, AT(etcd.prefix) },
	[TIMEOUT] = { NULL, "timeout", MS(etcd.timeout_ms) },
};

static void needs(struct setting_reader *reader, enum key key, bool is_met, const char *what)
{
	if (reader->lines[key] && !is_met)
		(void)inifile_fail_at(&reader->file, reader->lines[key], 1, "%s needs %s",
				      rows[key].key, what);
}

/* A key that would have no effect is a mistake: the owner expects something of it. */
static int keys_check(struct setting_reader *reader)
{
	const struct conf *conf = reader->target;
	const unsigned *has = reader->lines;
	bool is_etcd = conf->backend == CONF_ETCD;

	needs(reader, BACKEND, !is_etcd || conf->etcd.n_endpoints, "endpoints for etcd");
	for (enum key key = HEARTBEAT; key < ENDPOINTS; key++)
		needs(reader, key, !is_etcd, "backend = raft");
	for (enum key key = ENDPOINTS; key < N_KEYS; key++)
		needs(reader, key, is_etcd, "backend = etcd");
	for (enum key key = CA_FILE; key <= KEY_FILE; key++)
		needs(reader, key, conf->etcd.has_tls, "https endpoints");
	needs(reader, CERT_FILE, has[KEY_FILE], "key-file");
	needs(reader, KEY_FILE, has[CERT_FILE], "cert-file");
	needs(reader, USER, has[PASSWORD] || has[PASSWORD_SECRET], "password");
	needs(reader, PASSWORD, has[USER], "user");
	needs(reader, PASSWORD_SECRET, has[USER] && !has[PASSWORD], "user, and no password");
	if (conf->max_bytes && conf->max_bytes < SIZE_MIN_BYTES)
		return inifile_fail_at(&reader->file, has[MAX_SIZE], 1,
				       "max-size must be " SIZE_RULE);
	if (conf->election_ms < HEARTBEATS_MIN * conf->heartbeat_ms)
		return inifile_fail_at(
			&reader->file, has[ELECTION_TIMEOUT] ?: has[HEARTBEAT], 1,
			"election-timeout must be at least %d heartbeats, %" PRIu64 "ms",
			HEARTBEATS_MIN, HEARTBEATS_MIN * conf->heartbeat_ms);
	return reader->file.failed;
}

int conf_parse(struct conf *ret_conf, const char *text, size_t len, struct cell_error *err)
{
	struct conf conf = { .heartbeat_ms = 50,
			     .election_ms = 300,
			     .etcd = { .prefix = "/cell/", .timeout_ms = 2000 } };
	struct setting_reader reader = {
		.file = { .path = CONF_FILE, .err = err, .quotes = "'\"" },
		.rows = rows,
		.page = "cell-consensus(5)",
		.target = &conf,
		.repeat = SETTING_REPEAT_NEVER,
	};
	int r;

	if (len > CONF_FILE_MAX)
		return invalid(err, CONF_FILE " is longer than %d bytes", CONF_FILE_MAX);
	r = setting_parse(&reader, text, len) ?: keys_check(&reader);
	conf.warning = reader.file.warning;
	if (r == 0)
		*ret_conf = conf;
	explicit_bzero(&conf, sizeof conf);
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
