/* The commands of the mesh: one program under several names. */
#pragma once

#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/entries.h>

int topology_main(int argc, char **argv);
int discover_main(int argc, char **argv);

/* The verbs of `cell nucleus` for shared settings. The list ends with NULL. */
extern const struct opts_command *const settings_verbs[];
struct settings_options {
	bool forces, is_dry_run;
};
int settings_run(struct command *command, const struct settings_options *options);

enum out_style health_style(enum nucleus_health health);
const char *state_name(enum nucleus_node_state state);
enum out_style state_style(enum nucleus_node_state state);

/* Below a list of nodes: why those that are dead still have their cells. */
void note_preserving(const struct command *command, const struct nucleus_node_list *list);

/* "1.2ms", or "-" for 0. */
const char *rtt_text(char out[OUT_NUMBER_SIZE], uint32_t rtt_us);

/* The labels and capabilities of ENTRY in one line. */
const char *what_text(const struct nucleus_entry *entry, char *out, size_t size);

/* `cell discover --watch`: what matches QUERY, and what becomes of it, until the user ends
 * it. */
int discover_watch(struct command *command, struct nucleus_query *query);
