/* Connecting: step by step as libpq wants to read or write, by the settings of the file. */
#include "inside.h"

#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/lookup.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- settings ----------------------------------------------------------------------------- */

/* What is longer than settings may be is read that far. */
#define TEXT_SIZE (CONF_TEXT_MAX + 1)

static int text_read(char text[static TEXT_SIZE], size_t *ret_len, struct stat *ret_st,
		     const char *path, struct cell_error *err)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 || fstat(fd, ret_st) < 0 ? -errno
						    : file_read_text_fd(fd, text, TEXT_SIZE);

	if (n < 0)
		return cell_fail(err, (int)n, "%s: %s", path, strerror((int)-n));
	*ret_len = (size_t)n;
	return 0;
}

/* Whether KEY is one of libpq's. */
static bool is_known(const PQconninfoOption *options, const char *key)
{
	for (; options->keyword; options++)
		if (strcmp(options->keyword, key) == 0)
			return true;
	return false;
}

static int keys_check(const struct conf *conf, const char *path, struct cell_error *err)
{
	PQconninfoOption *options = PQconndefaults();
	int r = 0;

	if (!options)
		return cell_fail(err, -ENOMEM, "%s", path);
	for (size_t i = 0; !r && i < conf->n_words; i++)
		if (!is_known(options, conf_plain_key(conf->words[i].key)))
			r = cell_fail(err, CELL_INVALID_ARGUMENT,
				      "%s:%u:1: no setting '%.40s'", path,
				      conf->words[i].line, conf->words[i].key);
	PQconninfoFree(options);
	return r;
}

int pg_settings(const char *path, struct conf *ret, struct cell_error *err)
{
	struct stat st = { .st_mode = 0 };
	char text[TEXT_SIZE];
	size_t len = 0;
	int r = text_read(text, &len, &st, path, err);

	if (r == -ENOENT)
		r = 0;
	if (!r)
		r = conf_parse(ret, path, text, len, err);
	explicit_bzero(text, sizeof text);
	if (!r && ret->has_password && (st.st_mode & 077))
		r = cell_fail(err, CELL_PERMISSION_DENIED,
			      "%s has a password, and others may read it: chmod 600", path);
	return r ? r : keys_check(ret, path, err);
}

/* ---- one connection ------------------------------------------------------------------------ */

static int finish_connecting(struct cell_call *call, PGconn *conn)
{
	PostgresPollingStatusType wants = PGRES_POLLING_WRITING;
	int r = 0;

	while (!r && wants != PGRES_POLLING_OK) {
		if (PQstatus(conn) == CONNECTION_BAD || wants == PGRES_POLLING_FAILED)
			return pg_refused(call, conn);
		r = wants == PGRES_POLLING_READING ? cell_wait_readable(call, PQsocket(conn))
						   : cell_wait_writable(call, PQsocket(conn));
		if (!r)
			wants = PQconnectPoll(conn);
	}
	return r;
}

static void server_note(struct pg *pg, const PGconn *conn)
{
	const char *host = PQhost(conn);

	(void)snprintf(pg->status.server, sizeof pg->status.server,
		       "%s %.60s, port %.8s, database %.40s",
		       *host == '/' ? "socket in" : "host", host, PQport(conn), PQdb(conn));
	pg->status.server_version = PQserverVersion(conn);
}

/* libpq's words, and after them those that the user did not choose. */
static PGconn *start(const struct conf *conf, const struct conf_host *host,
		     const char *session)
{
	/* Where it is, after all lists have been taken apart: one address at a time. */
	const char *const place[][2] = {
		{ "host", host->name },
		{ "hostaddr", host->address },
		{ "port", host->port },
		{ "target_session_attrs", session },
	};
	static const char *const ours[][2] = {
		/* Kerberos would ask its own server, and wait for it. */
		{ "gssencmode", "disable" },
		{ "application_name", "cell" },
		{ "connect_timeout", "10" },
		{ "client_encoding", "UTF8" },
	};
	const char *keys[CONF_WORDS_MAX + 8], *values[CONF_WORDS_MAX + 8];
	size_t n = 0;

	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++) {
		keys[n] = ours[i][0];
		values[n++] = ours[i][1];
	}
	for (size_t i = 0; i < conf->n_words; i++) {
		if (strcmp(conf->words[i].key, "client_encoding") == 0)
			continue;
		keys[n] = conf->words[i].key;
		values[n++] = conf->words[i].value;
	}
	for (size_t i = 0; i < sizeof place / sizeof *place; i++) {
		keys[n] = place[i][0];
		values[n++] = place[i][1];
	}
	keys[n] = values[n] = NULL;
	return PQconnectStartParams(keys, values, 0);
}

static const char *word_or(const struct conf *conf, const char *key, const char *variable)
{
	const char *found = conf_word(conf, key);

	found = found ? found : getenv(variable);
	return found ? found : "";
}

/* One address, in MS milliseconds at most: a silent one leaves time for the next. */
static int connect_one(struct cell_call *call, const struct conf *conf,
		       const struct conf_host *host, const char *session, uint64_t ms,
		       PGconn **ret)
{
	PGconn *conn = start(conf, host, session);
	int r;

	if (!conn)
		return cell_refuse(call, -ENOMEM, "connecting to PostgreSQL");
	/* With the SQLSTATE: see pg_refused(). */
	(void)PQsetErrorVerbosity(conn, PQERRORS_VERBOSE);
	r = finish_connecting(cell_within_ms(call, ms), conn);
	if (r == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call))
		r = cell_refuse(call, CELL_UNAVAILABLE,
				"%.100s%s%s does not answer within %u ms",
				*host->name ? host->name : "the server",
				*host->address ? ", " : "", host->address, (unsigned)ms);
	if (!r && (PQsetnonblocking(conn, 1) || !PQenterPipelineMode(conn)))
		r = pg_refused(call, conn);
	if (r) {
		PQfinish(conn);
		return r;
	}
	(void)PQsetErrorVerbosity(conn, PQERRORS_DEFAULT);
	*ret = conn;
	return 0;
}

/* So long one of N may take, of what is left. */
static uint64_t share_ms(const struct cell_call *call, const struct pg *pg, size_t n)
{
	uint64_t left_ms = cell_call_left_ns(call) / 1000000;

	return (left_ms < pg->wait_ms ? left_ms : pg->wait_ms) / n + 1;
}

/* HOST at all its addresses; N_LEFT others wait behind it. */
static int connect_host(struct cell_call *call, const struct pg *pg, const struct conf *conf,
			struct conf_host *host, const char *session, size_t n_left,
			PGconn **ret)
{
	struct addresses found = { .n = 1 };
	int r = 0;

	if (!*host->address && lookup_is_name(host->name))
		r = lookup(cell_within_ms(call, share_ms(call, pg, n_left + 1)), host->name,
			   &found);
	else
		memcpy(found.text[0], host->address, sizeof host->address);
	if (r == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call))
		r = cell_refuse(call, CELL_UNAVAILABLE,
				"the address of '%.100s' is not found in time", host->name);
	for (size_t i = 0; i < found.n && (!r || (i && r == CELL_UNAVAILABLE)); i++) {
		memcpy(host->address, found.text[i], sizeof host->address);
		r = connect_one(call, conf, host, session,
				share_ms(call, pg, found.n - i + n_left), ret);
		if (!r)
			break;
	}
	return r;
}

/* The first that takes us. If one answers and refuses, no other one is asked. */
static int connect_any(struct cell_call *call, const struct pg *pg, const struct conf *conf,
		       struct conf_host *hosts, size_t n, const char *session, PGconn **ret)
{
	int r = CELL_UNAVAILABLE;

	for (size_t i = 0; i < n && r == CELL_UNAVAILABLE; i++)
		r = connect_host(call, pg, conf, &hosts[i], session, n - i - 1, ret);
	return r;
}

static int connect_by(struct cell_call *call, struct pg *pg, const struct conf *conf,
		      PGconn **ret)
{
	const char *session = word_or(conf, "target_session_attrs", "PGTARGETSESSIONATTRS");
	struct conf_host *hosts =
		cell_arena_calloc(cell_arena(call), CONF_HOSTS_MAX, sizeof *hosts);
	size_t n;
	int r;

	if (!hosts)
		return cell_refuse(call, -ENOMEM, "connecting to PostgreSQL");
	r = conf_hosts(hosts, &n, word_or(conf, "host", "PGHOST"),
		       word_or(conf, "hostaddr", "PGHOSTADDR"),
		       word_or(conf, "port", "PGPORT"), cell_error_slot(call));
	if (r)
		return r;
	/* libpq would take a single server for the last resort. */
	if (strcmp(session, "prefer-standby") == 0) {
		r = connect_any(call, pg, conf, hosts, n, "standby", ret);
		session = "any";
	} else {
		r = CELL_UNAVAILABLE;
	}
	if (r == CELL_UNAVAILABLE)
		r = connect_any(call, pg, conf, hosts, n, session, ret);
	if (r)
		return r;
	server_note(pg, *ret);
	return 0;
}

void pg_apply(struct pg *pg, const struct conf *conf)
{
	if (strcmp(pg->warning.text, conf->warning.text) != 0)
		inifile_log(&conf->warning);
	pg->warning = conf->warning;
	pg->limit = conf->pool;
	pg->wait_ms = conf->wait_ms;
	pg->pause_s = pg->is_for_holds ? conf->hold_s : conf->pause_s;
}

void pg_use_for_holds(struct pg *pg)
{
	pg->is_for_holds = true;
}

unsigned pg_pause_s(const struct pg *pg)
{
	return pg->pause_s;
}

/* Each connection asks, so a new password needs no restart. It lives in CALL. */
static int password_add(struct cell_call *call, struct conf *conf)
{
	struct secret_value secret;
	char *password;
	int r = secret_get(call, &(struct secret_name){ conf->password_secret }, &secret);

	if (r)
		return cell_wrap(cell_error_slot(call),
				 r == CELL_UNAVAILABLE ? r : CELL_UNAUTHENTICATED,
				 "no password");
	if (conf->n_words == CONF_WORDS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "more than %d settings",
				   CONF_WORDS_MAX);
	password = cell_arena_strndup(cell_arena(call), (const char *)secret.value,
				      secret.n_value);
	conf->words[conf->n_words++] = (struct conf_word){ "password", password, 0 };
	return password ? 0 : cell_refuse(call, -ENOMEM, "connecting to PostgreSQL");
}

int pg_connect(struct cell_call *call, struct pg *pg, PGconn **ret)
{
	struct conf *conf = malloc(sizeof *conf);
	int r;

	if (!conf)
		return cell_refuse(call, -ENOMEM, "connecting to PostgreSQL");
	r = pg_settings(pg->path, conf, cell_error_slot(call));
	if (!r)
		r = conf_select(conf, pg->replica, cell_error_slot(call));
	if (!r) {
		pg_apply(pg, conf);
		r = *conf->password_secret ? password_add(call, conf) : 0;
	}
	if (!r)
		r = connect_by(call, pg, conf, ret);
	conf_wipe(conf);
	free(conf);
	return r;
}
