/* The answer to `cell http sites`. */
#pragma once

#include "http.cell.h"

struct door;

/* OUT points into DOOR, so it lasts only until the next wait. */
int sites_list(const struct door *door, struct cell_call *call, struct http_site_list *out);
