/*
 * Protobuf editions. The protoc and the libraries that we support predate them. So we rewrite
 * the text of such a file as the proto3 or proto2 file with the same meaning. Lines and
 * comments stay in place, and protoc checks the result.
 */
#pragma once

#include <cell/error.h>
#include <stddef.h>

struct edition_file {
	const char *name; /* as in an import */
	const char *path; /* for messages */
	const char *text;
};

/*
 * Replace the text of those of the N FILES that have an edition. FILES include all imports
 * but the well-known ones. Messages will be generated in LANGUAGE, which may be "". Needs a
 * gen_run(). Returns 0, or CELL_INVALID_ARGUMENT with a text that starts with the place.
 */
int editions_lower(struct edition_file *files, size_t n, const char *language,
		   struct cell_error *err);
