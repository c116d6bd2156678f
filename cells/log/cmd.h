/* The command cell logs: cmd.c sorts its options, cmd_read.c reads, cmd_lines.c prints. */
#pragma once

#include "log.cell.h"

#include <cell/cell.h>
#include <cell/internal/show.h>
#include <cell/internal/place.h>

#define SECOND_NS UINT64_C(1000000000)

/* "warn"; NULL or none of them: LOG_LEVEL_NONE. */
enum log_level level_parse(const char *name);

/* Print LINE, with its NODE unless that is NULL. 0, or an error kept in COMMAND. */
int line_show(struct command *command, const char *node, const struct log_line *line);

/*
 * *RET_LOG: the call with which PLACE's log cell is asked. CELL_NOT_FOUND if this node has
 * none: the text in CALL says where to look instead.
 */
int log_of(struct cell_call *call, const struct place *place, struct cell_call **ret_log);

/* Print what matches QUERY at PLACE, and with IS_FOLLOWED what comes. 0, or an error. */
int log_read(struct command *command, const struct place *place,
	     const struct log_query *query, bool is_followed);

/* The same for all nodes of the mesh, in the order of time; what comes as it comes. */
int log_read_all(struct command *command, const struct log_query *query, bool is_followed);
