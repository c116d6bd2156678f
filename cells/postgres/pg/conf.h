/*
 * The cell's settings: lines `key = value` of the file postgres.conf in its state folder.
 * Pure.
 *
 * A key is one of libpq's (host, port, dbname, user, password, sslmode, …), or one of ours:
 * `pool`, how many connections there may be, `wait`, how many milliseconds a call waits for a
 * server that does not answer, and `pause`, how many seconds the reader of rows may stop.
 * replica.NAME.KEY is one of libpq's, for the standby NAME.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/inifile.h>
#include <cell/internal/manifest.h>
#include <stdbool.h>
#include <stddef.h>

/* More words than libpq has. */
#define CONF_WORDS_MAX 64
#define CONF_TEXT_MAX  16384

#define CONF_POOL_DEFAULT 8
#define CONF_POOL_MAX	  200
#define CONF_WAIT_DEFAULT 2000
#define CONF_WAIT_MAX	  60000
/* Meanwhile the server keeps all rows that the reader has yet to see. */
#define CONF_PAUSE_DEFAULT 3600
#define CONF_PAUSE_MAX     604800
/* Meanwhile the owner's rows are locked. */
#define CONF_HOLD_DEFAULT 60

struct conf_word {
	const char *key;
	const char *value;
	unsigned line;
};

struct conf {
	unsigned pool;
	unsigned wait_ms;
	unsigned pause_s, hold_s;
	size_t n_words;
	struct conf_word words[CONF_WORDS_MAX]; /* libpq's, in order */
	bool has_password;
	char password_secret[CELL_NAME_MAX + 1]; /* the secret that has it, or "" */
	struct inifile_warning warning;
	char text[CONF_TEXT_MAX]; /* what the words point into */
};

/*
 * Read LEN bytes of TEXT; a value may stand in single quotes. Returns 0, or
 * CELL_INVALID_ARGUMENT with "PATH:line:column: …". No message has a value in it.
 */
int conf_parse(struct conf *ret, const char *path, const char *text, size_t len,
	       struct cell_error *err);

/* KEY without its "replica.NAME.", if it has one. */
const char *conf_plain_key(const char *key);

/*
 * Keep only the words for the standby REPLICA, or for the primary if that is NULL. A standby
 * inherits all but the primary's address. CELL_FAILED_PRECONDITION: it has no host.
 */
int conf_select(struct conf *conf, const char *replica, struct cell_error *err);

/* The value of libpq's KEY, or NULL. */
const char *conf_word(const struct conf *conf, const char *key);

/* Forget it, secrets first. */
void conf_wipe(struct conf *conf);

/* One of the servers that `host`, `hostaddr` and `port` name. "" = what libpq takes then. */
#define CONF_HOSTS_MAX 16
struct conf_host {
	char name[256];
	char address[64];
	char port[8];
};

/*
 * Take the three settings apart, which are lists as libpq has them: as many addresses as
 * names if there are both, and as many ports, or one for all. RET has room for
 * CONF_HOSTS_MAX; there is at least one. CELL_INVALID_ARGUMENT: too many, one too long, or
 * the numbers differ.
 */
int conf_hosts(struct conf_host *ret, size_t *ret_n, const char *names, const char *addresses,
	       const char *ports, struct cell_error *err);
