/*
 * A notice as a receiver gets it. Reasons may have the words of users. So they go only into a
 * mail's text, and into JSON fields that no chat renders. Pure.
 */
#pragma once

#include "alert.cell.h"

#include <cell/arena.h>

/* Each returns text in ARENA, or NULL without memory. SENDER is the server that sends it. */
const char *notice_subject(const struct alert_notice *notice, struct cell_arena *arena);
const char *notice_text(const struct alert_notice *notice, const char *sender,
			struct cell_arena *arena);
const char *notice_json(const struct alert_notice *notice, const char *sender,
			struct cell_arena *arena);

/* URL without its path, which is often a password. An address stays whole. */
const char *url_shown(const char *url, struct cell_arena *arena);
