/* What `cell health` could not check: a note, or with --json an item of the array UNCHECKED.
 */
#pragma once

#include <cell/internal/command.h>

void unchecked_add(struct command *command, json_t *unchecked, const char *text);

/* NODE is NULL for this one. */
void unchecked_add_engine(struct command *command, json_t *unchecked, const char *engine,
			  const char *node);

/* NODE has not named its cells with state. */
void unchecked_add_node(struct command *command, json_t *unchecked, const char *node);

/* Each server of cell/internal/unheard.h. A server that is only down must not fail health. */
void unchecked_add_unheard(struct command *command, json_t *unchecked);
