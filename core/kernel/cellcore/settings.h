/*
 * What the kernel knows of its node: the name, the cells that play a part, the quotas.
 * core/kernel/launch fills it from node.conf; cellcore(8) documents every key. Pure.
 */
#pragma once

#include "../../runtime/machine/sandbox_mode.h"
#include "../cellcore/quota.h"

#include <cell/internal/manifest.h>
#include <stdbool.h>
#include <stddef.h>

/* Owners with limits of their own. A node that needs more should change the defaults. */
#define SETTINGS_QUOTAS_MAX 64
/* Bytes of a list of words. */
#define SETTINGS_LIST_MAX 1024
/* What stands between its words. */
#define SETTINGS_BLANKS " \t,"
/* A node's name: letters, digits, '.', '_' and '-'. It is part of a cgroup's path. */
#define SETTINGS_NODE_MAX 63
/* Bytes of an IP address with a port. */
#define SETTINGS_ADDRESS_MAX 64
/* Servers of a mesh. Their names fit in one packet. */
#define SETTINGS_SERVERS_MAX 32

struct settings_quota {
	char owner[QUOTA_OWNER_MAX];
	struct quota_limits limits;
};

struct settings {
	char node[SETTINGS_NODE_MAX + 1];
	char resolver[CELL_NAME_MAX + 1]; /* cells with a part; "" = none */
	char gateway[CELL_NAME_MAX + 1];
	char log[CELL_NAME_MAX + 1];
	char macro[CELL_NAME_MAX + 1];     /* the cell that coordinates macros */
	char spawn[SETTINGS_LIST_MAX];     /* cells that may spawn and retire, or "*" */
	char trusted[SETTINGS_LIST_MAX];   /* cells whose `[uses] *` counts in full */
	char passive[SETTINGS_LIST_MAX];   /* cells that only the owner starts here */
	char observers[SETTINGS_LIST_MAX]; /* nodes that may read logs and watch calls */
	char deployers[SETTINGS_LIST_MAX]; /* nodes whose bundles run here; "" = this one */
	char replicas[SETTINGS_LIST_MAX];  /* nodes that share its replicated tables */
	char server[SETTINGS_ADDRESS_MAX]; /* "", "no", or where the first server listens */
	/* Nodes that count as part of all three lists. The gateway names them. */
	char servers[SETTINGS_SERVERS_MAX * (SETTINGS_NODE_MAX + 1)];
	char labels[SETTINGS_LIST_MAX];    /* KEY=VALUE words, for placing cells */
	char cells[8 * SETTINGS_LIST_MAX]; /* folders of manifests, colon-separated */
	char overrides[SETTINGS_LIST_MAX]; /* the folder of node.conf, with NAME.cell.d */
	double trace_sample;               /* the share of requests that are traced: 0 to 1 */
	char metrics[SETTINGS_ADDRESS_MAX]; /* "", "auto", "off", or where telemetry listens
					     */
	enum sandbox_mode sandbox;          /* SANDBOX_UNSET only while node.conf is read */
	bool is_test;                     /* tests may set the user and the time */
	bool is_development;              /* guards that are off let every call in */
	struct quota_limits limits;       /* of cells and foreign users */
	struct quota_limits limits_owner; /* of the node's own user and root */
	struct quota_limits limits_boot;  /* of cells that start with the node */
	struct quota_limits limits_node;  /* of another node, all its programs together */
	struct settings_quota quotas[SETTINGS_QUOTAS_MAX];
	size_t n_quotas;
};

/* The defaults. */
void settings_init(struct settings *conf);

/* Whether LIST (words between blanks) has WORD, or "*". */
bool settings_list_has(const char *list, const char *word);

/* Whether NODE has the right that LIST gives, which is `observers`, `deployers` or
 * `replicas`. */
bool settings_grant(const struct settings *conf, const char *list, const char *node);

/* Whether NAME can be a node's name. */
bool settings_is_node(const char *name);
/* The same, or a place in another mesh: cell/internal/foreign.h. */
bool settings_is_place(const char *name);

/* The limits of OWNER's own section, or else OF_KIND. */
const struct quota_limits *settings_limits(const struct settings *conf, const char *owner,
					   const struct quota_limits *of_kind);
