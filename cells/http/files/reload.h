/*
 * Reloads pages while `cell dev` runs. The door adds a script to each page, so no built file
 * has it. The script asks its own address for the cell's newest instance.
 */
#pragma once

#include "copies.h"

struct exchange;

/* Whether the request is for the script, or comes from it. */
bool reload_is_asked(const struct exchange *exchange);

/* Answer such a request about CELL. Waits. */
int reload_serve(struct cell_call *call, struct exchange *exchange, const char *cell);

/* Whether a browser opens COPY, of the media TYPE, as a page that can take the script. */
bool reload_fits(const struct exchange *exchange, const struct copy *copy, const char *type);

/* Answer with such a page of CELL, and the script. Waits. */
int reload_serve_page(struct cell_call *call, struct exchange *exchange, const char *cell,
		      const struct copy *copy, const char *type);
