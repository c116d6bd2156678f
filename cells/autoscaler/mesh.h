/* The mesh at one moment: its nodes, and what each has reported. Pure. */
#pragma once

#include "deploy.cell.h"
#include "nucleus.cell.h"

enum node_state {
	NODE_ANSWERS, /* it has just reported */
	NODE_SILENT,  /* it has not, but may be running its share */
	NODE_GONE     /* it is dead, has left, or cannot run deployments */
};

struct node {
	const char *name;
	enum node_state state;
	const struct nucleus_label *labels;
	size_t n_labels;
	const struct deploy_report *report; /* only if it answers */
	uint32_t instances; /* of all deployments, as far as they are planned */
};

/* Its nodes are ordered by name. */
struct mesh {
	struct node *nodes;
	size_t n;
};

/* Each returns NULL if there is none; the last two also accept NULL. */
struct node *mesh_find(const struct mesh *mesh, const char *name);
const struct deploy_cell_report *node_cell(const struct node *node, const char *cell);
const struct deploy_revision_report *report_revision(const struct deploy_cell_report *report,
						     uint64_t number);

/*
 * Whether NODE, which answers, must not hear of WANTED. It has replaced the node that had the
 * data, and its release would start the cell without.
 */
bool node_would_start_empty(const struct node *node, const struct deploy_deployment *wanted);

/* Whether NODE, which answers, takes orders from the owner of the node SENDER. */
bool node_obeys(const struct node *node, const char *sender);

/* The value of its label KEY; "" if it has none. */
const char *node_label(const struct node *node, const char *key);

/* The first of N LABELS, each KEY=VALUE, that NODE lacks; NULL if it has all. */
const char *node_missing_label(const struct node *node, const char *const *labels, size_t n);
