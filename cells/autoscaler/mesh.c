#include "mesh.h"

#include <stdlib.h>
#include <string.h>

static int node_compare(const void *name, const void *node)
{
	return strcmp(name, ((const struct node *)node)->name);
}

struct node *mesh_find(const struct mesh *mesh, const char *name)
{
	return mesh->n ? bsearch(name, mesh->nodes, mesh->n, sizeof *mesh->nodes,
				 node_compare)
		       : NULL;
}

static int cell_compare(const void *name, const void *report)
{
	return strcmp(name, ((const struct deploy_cell_report *)report)->cell);
}

const struct deploy_cell_report *node_cell(const struct node *node, const char *cell)
{
	const struct deploy_report *report = node ? node->report : NULL;

	if (!report || report->n_cells == 0)
		return NULL;
	return bsearch(cell, report->cells, report->n_cells, sizeof *report->cells,
		       cell_compare);
}

const struct deploy_revision_report *report_revision(const struct deploy_cell_report *report,
						     uint64_t number)
{
	for (size_t i = 0; report && i < report->n_revisions; i++)
		if (report->revisions[i].number == number)
			return &report->revisions[i];
	return NULL;
}

bool node_would_start_empty(const struct node *node, const struct deploy_deployment *wanted)
{
	return wanted->has_local_data && strcmp(wanted->placement->node, node->name) == 0 &&
	       !node->report->checks_ties && !node_cell(node, wanted->cell);
}

bool node_obeys(const struct node *node, const char *sender)
{
	for (size_t i = 0; i < node->report->n_deployers; i++)
		if (strcmp(node->report->deployers[i], sender) == 0)
			return true;
	return strcmp(node->name, sender) == 0;
}

const char *node_label(const struct node *node, const char *key)
{
	for (size_t i = 0; i < node->n_labels; i++)
		if (strcmp(node->labels[i].key, key) == 0)
			return node->labels[i].value;
	return "";
}

static bool has_label(const struct node *node, const char *label)
{
	size_t len = strcspn(label, "=");

	for (size_t i = 0; label[len] && i < node->n_labels; i++)
		if (strncmp(node->labels[i].key, label, len) == 0 &&
		    !node->labels[i].key[len] &&
		    strcmp(node->labels[i].value, label + len + 1) == 0)
			return true;
	return false;
}

const char *node_missing_label(const struct node *node, const char *const *labels, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!has_label(node, labels[i]))
			return labels[i];
	return NULL;
}
