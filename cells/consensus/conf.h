/*
 * The cell's settings: lines `key = value` of consensus.conf in its state folder.
 * cell-consensus(5) describes each key.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/inifile.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONF_FILE          "consensus.conf"
#define CONF_FILE_MAX      16384
#define CONF_ENDPOINTS_MAX 9
/* Bytes of a text value, with its NUL. */
#define CONF_TEXT_MAX 256

enum conf_backend { CONF_RAFT, CONF_ETCD };

struct conf_endpoint {
	char host[CONF_TEXT_MAX]; /* a name or an address, without brackets */
	uint16_t port;
};

/* Texts are "" if they are not set. */
struct conf_etcd {
	size_t n_endpoints;
	struct conf_endpoint endpoints[CONF_ENDPOINTS_MAX];
	bool has_tls;
	char ca_file[CONF_TEXT_MAX], cert_file[CONF_TEXT_MAX], key_file[CONF_TEXT_MAX];
	char user[CONF_TEXT_MAX], password[CONF_TEXT_MAX];
	char password_secret[CONF_TEXT_MAX]; /* the secret that has the password */
	char prefix[CONF_TEXT_MAX];
	uint64_t timeout_ms; /* a member that is silent for so long is given up */
};

struct conf {
	const char *dir; /* as given to conf_load(); relative file names start here */
	enum conf_backend backend;
	uint64_t heartbeat_ms, election_ms;
	uint64_t max_bytes; /* of the store; 0 = the default */
	struct conf_etcd etcd;
	struct inifile_warning warning;
};

/*
 * Read the file in DIR; without a file, all settings have their defaults. DIR must outlive
 * *ret_conf. Returns 0, -errno, the errors of conf_parse(), or CELL_PERMISSION_DENIED if the
 * file has a password and others may read it.
 */
int conf_load(struct conf *ret_conf, const char *dir, struct cell_error *err);

/*
 * The same from LEN bytes of TEXT. Returns 0, or CELL_INVALID_ARGUMENT with file and line:
 * "consensus.conf:3:1: …". No message quotes a value, as that may be a secret.
 */
int conf_parse(struct conf *ret_conf, const char *text, size_t len, struct cell_error *err);
