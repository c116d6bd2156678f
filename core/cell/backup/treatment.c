#include "treatment.h"

#include <cell/internal/text.h>
#include <fnmatch.h>

/* Draining these would close the front door, cut links or long jobs, or stop the node. */
static const char *const running[] = { ".disabled", "auth",   "egress", "gateway", "http",
				       "jobs",      "kafka",  "log",    "nats",    "nucleus",
				       "postgres",  "search", "secret", "vivaldi" };

enum treatment_cell treatment_of_cell(const char *cell)
{
	if (strcmp(cell, "celldb") == 0 || strcmp(cell, "consensus") == 0)
		return TREAT_ONLINE;
	return strings_have(running, sizeof running / sizeof *running, cell) ? TREAT_RUNNING
									     : TREAT_DRAINED;
}

/* The first match counts. */
static const struct treatment files[] = {
	{ "celldb/deployed", 0, NULL },
	{ "celldb/aside", TREAT_NEVER, "rows that were set aside; see `cell db replicate`" },
	{ "celldb/*", TREAT_NEVER, NULL },
	{ "consensus/member", TREAT_NEVER, "the identity and votes of the member" },
	{ "consensus/log", TREAT_NEVER, "named logs, apart from celldb's tables" },
	{ "consensus/old-*", TREAT_NEVER, "what a reset has set aside" },
	{ "consensus/member.*", TREAT_NEVER, NULL },
	{ "consensus/store", TREAT_NEVER, NULL },
	{ "consensus/deployed", TREAT_NEVER, NULL },
	{ "consensus/order*", TREAT_NEVER, NULL },
	{ "consensus/incoming", TREAT_NEVER, NULL },
	{ "consensus/etcd.seen*", TREAT_NEVER, NULL },
	{ "consensus/consensus.conf", 0, NULL },
	{ "consensus/*", TREAT_KEY, "certificates and keys for etcd" },
	{ "dht/key*", TREAT_KEY | TREAT_SAME_NODE, "the node's key in the hash table" },
	{ "gateway/key*", TREAT_KEY | TREAT_SAME_NODE, "the node's own key" },
	{ "gateway/federation*", TREAT_KEY | TREAT_SAME_NODE,
	  "the mesh's key, and accepted meshes" },
	{ "gateway/gateway.conf", TREAT_SAME_NODE, NULL },
	{ "gateway/members*", TREAT_SAME_NODE, "the members of the mesh" },
	{ "http/tls", TREAT_KEY, "certificates and their keys" },
	{ "kafka/reader*", TREAT_SAME_NODE, "the node's claim to its groups on Kafka" },
	{ "nats/reader*", TREAT_SAME_NODE, "the node's claim to its groups on NATS" },
	{ "log", TREAT_NEVER, "the logs of cells" },
	{ "postgres/keys*", TREAT_KEY, "the keys of encrypted columns" },
	{ "postgres/outbox.pause", TREAT_NEVER, NULL },
	{ "registry/incoming", TREAT_NEVER, NULL },
	{ "registry/trash", TREAT_NEVER, NULL },
	{ "search/cell-index", TREAT_NEVER, "the indexes, which are built again from the tables" },
	{ "secret/*.sealed", 0, NULL },
	{ "secret/master.key*", TREAT_KEY, "the master key, which opens all secrets" },
	{ NULL, 0, NULL },
};

const struct treatment *treatment_of_file(const char *path)
{
	const struct treatment *file = files;

	while (file->pattern &&
	       fnmatch(file->pattern, path, FNM_PATHNAME | FNM_LEADING_DIR) != 0)
		file++;
	return file;
}
