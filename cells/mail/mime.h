/* A message as RFC 5322 and MIME have it: ASCII, in lines that end with CRLF. */
#pragma once

#include "mail.cell.h"

/*
 * MESSAGE must be decoded and checked, and have a sender. SUMMARY gives its date and its
 * Message-ID. Equal arguments give equal text, in ARENA. NULL without memory.
 */
const char *mime_write(const struct mail_message *message, const struct mail_summary *summary,
		       struct cell_arena *arena);
