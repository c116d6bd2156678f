/* The bytes of a string in JSON. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define JSON_ESCAPE_SIZE sizeof "\\u001f"

static inline bool json_needs_escape(char byte)
{
	return (uint8_t)byte < ' ' || byte == '"' || byte == '\\';
}

/* BYTE as it stands between the quotes: itself, or its escape. Returns the length in OUT. */
static inline size_t json_escape(char byte, char out[static JSON_ESCAPE_SIZE])
{
	if (!json_needs_escape(byte)) {
		out[0] = byte;
		return 1;
	}
	if (byte == '\n')
		return (size_t)snprintf(out, JSON_ESCAPE_SIZE, "\\n");
	if (byte == '"' || byte == '\\') {
		out[0] = '\\';
		out[1] = byte;
		return 2;
	}
	return (size_t)snprintf(out, JSON_ESCAPE_SIZE, "\\u%04x", (uint8_t)byte);
}
