/*
 * Manifests: `<name>.cell`, an INI file in the manner of a systemd unit, parsed into a
 * checked struct. cell-manifest(5) documents every key. Reading touches no file but the
 * manifest and its overrides, and decides nothing: whether the program, the user or another
 * cell exists is for those who start the cell.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/inifile.h>
#include <cell/internal/policy.h>
#include <cell/internal/units.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Bytes of a cell's name without the NUL; it is also a host name inside the sandbox. */
#define CELL_NAME_MAX 63
/* Bytes of a manifest: hundreds of lines, and small enough to hold for each of 1,000 cells.
 */
#define CELL_MANIFEST_MAX 65536
/* Words in one list of a manifest ([uses] lines, uids, mounts, …). */
#define CELL_MANIFEST_LIST_MAX 256
/* Labels or capabilities of a cell, and bytes of one: what is told of an instance fits a packet. */
#define CELL_TAGS_MAX 16
#define CELL_TAG_SIZE 64
/* Secrets of a cell: their names fit a packet. */
#define CELL_SECRETS_MAX 48

/* Whether NAME (NULL is not) matches [a-z][a-z0-9-]{0,62}. Checked at every border. */
bool cell_name_is_valid(const char *name);

/* ---- channels ------------------------------------------------------------------ */

/* A set of channels: bit c % 64 of bits[c / 64], as on the wire. Plain data, copy it. */
struct cell_channels {
	uint64_t bits[4];
};

#define CELL_CHANNELS_NONE ((struct cell_channels){ { 0, 0, 0, 0 } })
#define CELL_CHANNELS_ALL                                                                    \
	((struct cell_channels){ { UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX } })

static inline bool cell_channels_has(const struct cell_channels *set, uint8_t channel)
{
	return (set->bits[channel / 64] >> (channel % 64)) & 1;
}

static inline void cell_channels_set(struct cell_channels *set, uint8_t channel)
{
	set->bits[channel / 64] |= UINT64_C(1) << (channel % 64);
}

static inline bool cell_channels_is_empty(const struct cell_channels *set)
{
	return (set->bits[0] | set->bits[1] | set->bits[2] | set->bits[3]) == 0;
}

static inline struct cell_channels cell_channels_union(struct cell_channels a,
						       struct cell_channels b)
{
	for (int i = 0; i < 4; i++)
		a.bits[i] |= b.bits[i];
	return a;
}

static inline struct cell_channels cell_channels_intersect(struct cell_channels a,
							   struct cell_channels b)
{
	for (int i = 0; i < 4; i++)
		a.bits[i] &= b.bits[i];
	return a;
}

/* Room for any channel's name with its NUL. */
#define CELL_CHANNEL_NAME_MAX 16

/* "app", "consensus", "ops", "macro", or "0x80", in OUT, as a manifest spells it. */
const char *cell_channel_name(uint8_t channel, char out[CELL_CHANNEL_NAME_MAX]);

/* ---- the manifest ---------------------------------------------------------------- */

enum cell_start { CELL_START_DEMAND, CELL_START_BOOT, CELL_START_DEPLOYED };

enum cell_restart { CELL_RESTART_ON_FAILURE, CELL_RESTART_ALWAYS, CELL_RESTART_NEVER };

enum cell_network { CELL_NETWORK_NONE, CELL_NETWORK_HOST };

enum cell_language {
	CELL_LANGUAGE_C,
	CELL_LANGUAGE_PYTHON,
	CELL_LANGUAGE_GO,
	CELL_LANGUAGE_TYPESCRIPT,
	CELL_LANGUAGE_RUST,
	CELL_LANGUAGE_JAVA
};

/* The protocol that a program speaks on $PORT. */
enum cell_port { CELL_PORT_NONE, CELL_PORT_HTTP, CELL_PORT_H2C, CELL_PORT_TCP };

/* The values of `port`, in that order, and NULL. */
static const char *const cell_port_names[] = { "none", "http", "h2c", "tcp", NULL };

/* One line of [uses]: CELL may be called on CHANNELS. */
struct cell_manifest_use {
	const char *cell;
	struct cell_channels channels;
	unsigned line;     /* where it was first said */
	uint16_t tcp_port; /* of `tcp:PORT`: the program connects to CELL:PORT; or 0 */
};

/* One word of `[serves] remote =`; "*" stands for any. */
struct cell_manifest_remote {
	const char *node;
	const char *cell;
};

/*
 * Everything in it is read-only, set (defaults included), and lives until
 * cell_manifest_free(). Lists of strings end with a NULL beyond their count.
 */
struct cell_manifest {
	struct cell_arena arena;
	const char *path; /* as given to read or parse */
	const char *signer; /* see trust_signer_of(); NULL after cell_manifest_parse() */
	struct inifile_warning warning;

	/* [cell] */
	const char *name;    /* valid by cell_name_is_valid() */
	const char *summary; /* one line; "" if not given */
	const char *version; /* "" if not given */
	const char *program; /* path to execute: absolute, or below the manifest's folder as
				given */
	const char **exec;   /* argument vector; exec[0] as written */
	size_t n_exec;
	enum cell_language language;
	enum cell_port port;
	const char *health; /* the path that tells whether the port is ready; or NULL */
	enum cell_start start;
	enum cell_restart restart;
	uint32_t instances;     /* kept running: from boot, or once started on demand */
	uint32_t max_instances; /* at least `instances` */
	bool is_singleton;      /* one instance in the whole mesh */
	bool lacks_singleton;   /* it has `port = tcp`, and says neither yes nor no to that */
	const char *const *labels; /* KEY=VALUE, for whoever looks for a cell by them */
	size_t n_labels;
	const char *const *capabilities; /* tags such as gpu-compute:high-performance */
	size_t n_capabilities;
	const char *user; /* NULL: the default. Never root. Only used when started by root */
	bool init;        /* bwrap's init is pid 1, and the program no libcell cell */
	uint64_t ready_timeout_ns;
	uint64_t drain_timeout_ns;
	uint64_t stop_timeout_ns; /* from TERM to KILL */
	uint64_t watchdog_ns;     /* a handler may keep it busy so long; 0: for ever */

	/* [uses], without `*` */
	struct cell_manifest_use *uses;
	size_t n_uses;
	/* `* = …`: asks for every cell; counts only for cells the node's configuration trusts
	 */
	struct cell_channels uses_any;

	/* [serves] */
	bool serves_any_uid;
	const uint32_t *serves_uids; /* besides the node's own */
	size_t n_serves_uids;
	const struct cell_manifest_remote *serves_remotes;
	size_t n_serves_remotes;
	bool speaks_for_remote; /* its frames may carry a principal: the gateway */
	const char *const *prefixes; /* the paths that the front door passes to the port */
	size_t n_prefixes;
	const char *const *guards; /* "PREFIX ROLE ..." */
	size_t n_guards;
	bool is_sticky; /* one client's requests go to one instance */
	const char *const *duplex; /* prefixes whose request bodies are streams */
	size_t n_duplex;

	/* [limits]; 0 = none, where cell-manifest(5) allows `none` */
	uint64_t memory_bytes;
	bool count_page_cache;    /* pages of files are part of that */
	uint32_t cpu_percent;     /* of one CPU; 200 is two */
	uint32_t tasks;           /* processes and threads */
	uint32_t files;           /* open descriptors */
	uint32_t connections;     /* per instance */
	uint64_t payload_bytes;   /* largest payload memfd it accepts */
	uint64_t call_timeout_ns; /* default deadline of its calls */

	/* [sandbox] */
	enum cell_network network;
	bool has_loopback;            /* may open sockets in its own network namespace */
	bool state;                   /* has a state directory */
	bool report_denied;           /* refused system calls are logged by libcell */
	const char *const *read_only; /* absolute paths, mounted at the same place */
	size_t n_read_only;
	const char *const *own_files; /* `files`: below the manifest's folder, or "." */
	size_t n_own_files;
	const char *const *env; /* "NAME": passed on if set; "NAME=VALUE": set */
	size_t n_env;
	const char *const *hosts; /* what it may reach through egress: see host_rule.h */
	size_t n_hosts;
	const char *const *secrets; /* what it reads from the cell `secret` */
	size_t n_secrets;
	const char *const *secret_env; /* "VARIABLE=SECRET"; SECRETS has those, too */
	size_t n_secret_env;
	bool has_proxy; /* its own sockets reach HOSTS, by way of its loopback */

	/* [macros] */
	bool provides_macros;          /* there is such a section */
	const char *const *namespaces; /* at least one if provides_macros */
	size_t n_namespaces;

	/* [log] */
	const char *log_level;   /* as $CELL_LOG; NULL if not given */
	uint32_t log_rate;       /* lines a second that are kept; 0 = all */
	uint64_t log_size_bytes; /* kept on disk before the oldest go */

	struct policy deploy;
	const char **before; /* of [deploy]: the command that runs before a release */
	size_t n_before;
};

/*
 * Read and check the manifest at PATH, or the LEN bytes at TEXT, where PATH_FOR_MESSAGES
 * stands in for the path (if it ends in ".cell", the cell must have the file's name).
 *
 * Returns 0 and the manifest; -errno if PATH cannot be read; CELL_INVALID_ARGUMENT if it is
 * wrong, the text of ERR being "path:line:column: what, and what may have been meant";
 * -ENOMEM.
 */
int cell_manifest_read(struct cell_manifest **ret, const char *path, struct cell_error *err);
int cell_manifest_parse(struct cell_manifest **ret, const char *text, size_t len,
			const char *path_for_messages, struct cell_error *err);

/*
 * As cell_manifest_parse(), and then add the ATTRIBUTES of its program (NULL-terminated; see
 * POLICY_SECTION). An error in one of them starts with its name, and has no line.
 */
int cell_manifest_parse_attributes(struct cell_manifest **ret, const char *text,
				   const char *path_for_messages,
				   const char *const *attributes, struct cell_error *err);

/*
 * As cell_manifest_read(), and then apply each .conf file of OVERRIDES/NAME.cell.d, in the
 * order of their names. OVERRIDES is the folder of node.conf; NULL or "" means none.
 */
int cell_manifest_read_overridden(struct cell_manifest **ret, const char *path,
				  const char *overrides, struct cell_error *err);

/* A number that changes whenever those files of the cell NAME do; 0 if there are none. */
uint64_t cell_manifest_overrides_stamp(const char *overrides, const char *name);

/* Whether its program runs under cell-host. */
static inline bool cell_manifest_is_hosted(const struct cell_manifest *manifest)
{
	return manifest->language != CELL_LANGUAGE_C || manifest->port != CELL_PORT_NONE;
}

/* Why no manifest may set the variable NAME, as the rest of a sentence; NULL if one may. */
const char *cell_variable_refusal(const char *name);

/* Accepts NULL. */
void cell_manifest_free(struct cell_manifest *manifest);
void cell_manifest_freep(struct cell_manifest **manifest);

/*
 * The channels on which [uses] lets this cell call CELL. TRUSTED says that the node's
 * configuration grants it `*`.
 */
struct cell_channels cell_manifest_uses(const struct cell_manifest *manifest,
					const char *cell, bool trusted);

/* Whether [serves] lets in outside programs of UID (besides the node's own, whom cellcore
 * knows). */
bool cell_manifest_serves_uid(const struct cell_manifest *manifest, uint32_t uid);

/* Whether `[serves] remote =` lets in CELL (NULL: any cell) of NODE, which may be
 * "mesh:NAME". */
bool cell_manifest_serves_remote(const struct cell_manifest *manifest, const char *node,
				 const char *cell);

/*
 * Why PATH, absolute and as written, must not be mounted into a sandbox; NULL if it may.
 * Asked again of the resolved path when it is mounted.
 */
const char *cell_mount_refusal(const char *path);

/* Whether PATH is FOLDER or below it, by their text. */
bool cell_path_is_below(const char *path, const char *folder);

#ifdef __cplusplus
}
#endif
