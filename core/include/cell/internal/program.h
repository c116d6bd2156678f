/*
 * What was built or installed with the running program is found from its own folder.
 */
#pragma once

#ifdef __cplusplus
extern "C" {
#endif

/* The folder of the running program; "" if that cannot be told. Static text. */
const char *program_folder(void);

/*
 * What is at PLACE from there, such as "cellc" or "../lib/cell/cells": a path without "..",
 * the caller's; NULL if there is nothing.
 */
char *program_beside(const char *place);

/* The folder of the cells that came with Cell; "" if there is none. Static text. */
const char *program_cells(void);

#ifdef __cplusplus
}
#endif
