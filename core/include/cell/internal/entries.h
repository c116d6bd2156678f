/* For commands that ask nucleus: its entries and labels, and its absence. */
#pragma once

#include <cell/internal/command.h>
#include <nucleus.cell.h>

/* ERR, and if the node has no nucleus what to do about that. */
int explain(struct command *command, int err);

const char *health_name(enum nucleus_health health);

json_t *entry_json(const struct nucleus_entry *entry);
json_t *labels_json(const struct nucleus_label *labels, size_t n);

/*
 * The labels that TEXT names, "zone=a,disk=fast"; in the call's memory. 0, or
 * CELL_INVALID_ARGUMENT that says which is wrong.
 */
int labels_parse(struct command *command, const char *text,
		 const struct nucleus_label **ret_labels, size_t *ret_n);
