/* The parts of links. Pure. */
#pragma once

#include <cell/arena.h>
#include <stdbool.h>

/* The host and port within URL. NULL unless URL has only these, after http:// or https://. */
const char *url_host(const char *url);

/* Whether PATH can stand between such a URL and a query. */
bool is_link_path(const char *path);

/* "?next=" and NEXT with its escapes, or "" if NEXT is empty. NULL without memory. */
const char *next_query(struct cell_arena *arena, const char *next);
