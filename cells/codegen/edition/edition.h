/*
 * Protobuf editions. The protoc and the libraries that we support predate them. So we rewrite
 * the text of such a file as the proto3 or proto2 file with the same meaning. Lines and
 * comments stay in place, and protoc checks the result.
 */
#pragma once

#include <cell/error.h>
#include <stddef.h>

struct unit;

struct edition_file {
	const char *name; /* as in an import */
	const char *path; /* for messages */
	const char *text;
	const struct unit *unit; /* editions_lower() sets it if it replaces the text */
};

/*
 * Replace the text of those of the N FILES that have an edition. FILES include all imports
 * but the well-known ones. Messages will be generated in LANGUAGE, which may be "". Needs a
 * gen_run(). Returns 0, or CELL_INVALID_ARGUMENT with a text that starts with the place.
 */
int editions_lower(struct edition_file *files, size_t n, const char *language,
		   struct cell_error *err);

/* The user's column for protoc's LINE and COLUMN in FILE's new text. All count from 1. */
size_t edition_column(const struct edition_file *file, size_t line, size_t column);
