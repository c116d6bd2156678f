#include "offer.h"

#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/place.h>
#include <string.h>

/* A person waits for the next key to work. */
#define OFFER_TIMEOUT_MS 1000

static void offer_cells(struct cell_call *call, FILE *file)
{
	const struct core_cell_info *cells;
	size_t n;

	if (node_cells(call, &cells, &n) < 0)
		return;
	for (size_t i = 0; i < n; i++)
		fprintf(file, "%s\t%s\n", cells[i].name, cells[i].summary);
}

/* For TYPED, "CELL@…" or "@…": the nodes where that cell runs, or all. */
static void offer_nodes(struct cell_call *call, const char *typed, FILE *file)
{
	const struct place place = place_of(typed);
	struct nucleus_node_list list;
	struct nucleus_discover_cursor found;
	const struct nucleus_entry *entry;

	if (!node_runs(call, "nucleus"))
		return;
	if (!place.cell[0] && nucleus_nodes(call, &list) == 0)
		for (size_t i = 0; i < list.n_nodes; i++)
			fprintf(file, "@%s\tall that runs there\n", list.nodes[i].name);
	if (!place.cell[0])
		return;
	found = nucleus_discover(call,
				 &(struct nucleus_query){ .cell = place.cell, .node = "" });
	while ((entry = nucleus_discover_next(&found)))
		fprintf(file, "%s@%s\tthe one there\n", entry->cell, entry->node);
	(void)nucleus_discover_end(&found);
}

static void schema_print_words(struct cell_call *call, const char *cell, bool with_types,
			       FILE *file)
{
	struct schema *schema = NULL;
	char name[128];

	/* A key pressed must not start a cell. */
	if (!node_runs(call, cell) || node_schema(call, cell, 0, &schema) < 0)
		return;
	for (size_t i = 0; i < schema->n_files; i++) {
		const struct schema_file *f = &schema->files[i];

		for (size_t k = 0; k < f->n_services; k++)
			for (size_t m = 0;
			     f->services[k].is_served && !f->services[k].is_common &&
			     m < f->services[k].n_methods;
			     m++) {
				const struct schema_method *method =
					&f->services[k].methods[m];

				fprintf(file, "%s\t%.*s\n",
					schema_snake(name, sizeof name, method->name),
					(int)strcspn(method->comment, "\n"), method->comment);
			}
		for (size_t k = 0; with_types && k < f->n_messages; k++)
			fprintf(file, "%s\tmessage\n", f->messages[k].short_name);
	}
	schema_release(schema);
}

void offer_schema(void *, enum opts_words words, char **args, size_t n_args, FILE *file)
{
	struct cell_call *root;

	if (!n_args)
		return;
	root = cell_open("cell-complete");
	schema_print_words(cell_within_ms(root, OFFER_TIMEOUT_MS), args[0],
			   words == OPTS_TYPE, file);
	cell_close(root);
}

void offer_words(void *userdata, enum opts_words words, char **args, size_t n_args,
		 FILE *file)
{
	const struct opts_command *command = userdata;
	struct cell_call *root, *call;

	if (command->offer &&
	    (words == OPTS_OWN || words == OPTS_METHOD || words == OPTS_TYPE))
		command->offer(NULL, words, args, n_args, file);
	/* Files are the shell's own business: it knows about tildes and quotes. */
	if (words == OPTS_FILE || words == OPTS_FOLDER)
		fprintf(file, ":%s\n", words == OPTS_FILE ? "files" : "folders");
	if (words == OPTS_VERB)
		verbs_offer(file);
	if (words != OPTS_CELL)
		return;
	root = cell_open("cell-complete");
	call = cell_within_ms(root, OFFER_TIMEOUT_MS);
	if (args[n_args] && strchr(args[n_args], '@'))
		offer_nodes(call, args[n_args], file);
	else
		offer_cells(call, file);
	cell_close(root);
}
