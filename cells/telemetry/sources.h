/* The metrics that cellcore and single cells know. */
#pragma once

#include "families.h"
#include "sheet.h"

struct figures_stats;

/* Add what cellcore knows of the node. *RET_NODE, its name, lives in CALL. Waits. */
int sources_ask_node(struct cell_call *call, struct sheet *sheet, const char **ret_node);

/*
 * Add to SHEET the own metrics of the instance that CALL goes to, if CELL is a shipped one
 * and its STATS list Metrics.Collect. Waits. What the instance does not tell is left out.
 */
void sources_ask(struct cell_call *call, const char *cell, const struct figures_stats *stats,
		 struct families *families, struct sheet *sheet);

/*
 * On a server, start the cell that has the metrics of `cell health --mesh`, if REPORT lacks
 * them. It does not wait for that cell.
 */
struct telemetry_snapshot_report;
void sources_start_checks(struct cell_call *call,
			  const struct telemetry_snapshot_report *report);
