/*
 * A header of NATS is one line of text, but keys and headers are any bytes. So '%', control
 * bytes, and a space at either end become %XX. Pure.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* TEXT has room for 3 * LEN + 1 bytes. */
void escape(char *text, const uint8_t *bytes, size_t len);

/* In place. Returns the length. A '%' without two digits stays as it is. */
size_t unescape(char *text);
