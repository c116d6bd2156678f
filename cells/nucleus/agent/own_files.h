/* The files that a deployed cell keeps in its state folder on this node. */
#pragma once

#include "deploy.cell.h"

#include <cell/call.h>

/* Whether WANTED has some here that are no cache. Asks cellcore; false without an answer. */
bool own_files_exist(struct cell_call *call, const struct deploy_deployment *wanted);

/*
 * The trouble of WANTED, which has files on NODE, if it runs on another node. Else NULL.
 * The text lives in ARENA.
 */
const char *own_files_trouble(const struct deploy_deployment *wanted, const char *node,
			      bool is_drained, struct cell_arena *arena);
