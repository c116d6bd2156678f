/*
 * Finds the messages that may contain themselves, with Tarjan's search for strongly connected
 * components. The search keeps its path in the nodes and not on the stack, because an
 * untrusted schema may be as deep as it is long.
 */
#include "check.h"

struct search {
	struct gen_node *top;
	size_t n_found;
};

static void node_open(struct search *search, struct gen_node *node, struct gen_node *from)
{
	node->order = node->low = ++search->n_found;
	node->from = from;
	node->below = search->top;
	search->top = node;
}

/* The next neighbour of NODE that was not found before, or NULL. */
static struct gen_node *node_next(struct gen_node *node)
{
	while (node->next < node->n_edges) {
		struct gen_node *other = node->edges[node->next++];

		if (!other->order)
			return other;
		if (!other->component && other->order < node->low)
			node->low = other->order;
	}
	return NULL;
}

/* If NODE reaches no earlier node, it forms a component with those above it on the stack. */
static void node_close(struct search *search, struct gen_node *node)
{
	if (node->from && node->low < node->from->low)
		node->from->low = node->low;
	if (node->low != node->order)
		return;
	for (; !node->component; search->top = search->top->below)
		search->top->component = node->order;
}

void gen_components_find(struct gen_node *nodes, size_t n)
{
	struct search search = { .n_found = 0 };

	for (size_t i = 0; i < n; i++) {
		struct gen_node *node = &nodes[i];

		if (node->order)
			continue;
		node_open(&search, node, NULL);
		while (node) {
			struct gen_node *inner = node_next(node);

			if (inner) {
				node_open(&search, inner, node);
				node = inner;
			} else {
				node_close(&search, node);
				node = node->from;
			}
		}
	}
}

static void edges_add(struct gen_node *nodes, const struct gen_message *m)
{
	struct gen_node *node = &nodes[m->place];

	node->edges = gen_take(m->n_fields * sizeof(struct gen_node *));
	for (size_t i = 0; i < m->n_fields; i++)
		if (m->fields[i].message)
			node->edges[node->n_edges++] = &nodes[m->fields[i].message->place];
}

static void recursion_mark(const struct gen_node *nodes, struct gen_message *m)
{
	const struct gen_node *node = &nodes[m->place];

	for (size_t i = 0; i < node->n_edges; i++)
		m->is_recursive |= node->edges[i]->component == node->component;
}

void gen_model_find_cycles(struct gen_model *model)
{
	struct gen_node *nodes;
	size_t n = 0;

	for (size_t f = 0; f < model->n_files; f++)
		for (size_t i = 0; i < model->files[f].n_messages; i++)
			model->files[f].messages[i]->place = n++;
	nodes = gen_take(n * sizeof *nodes);
	for (size_t f = 0; f < model->n_files; f++)
		for (size_t i = 0; i < model->files[f].n_messages; i++)
			edges_add(nodes, model->files[f].messages[i]);
	gen_components_find(nodes, n);
	for (size_t f = 0; f < model->n_files; f++)
		for (size_t i = 0; i < model->files[f].n_messages; i++)
			recursion_mark(nodes, model->files[f].messages[i]);
}
