/* The attribute mail::template. */
#pragma once

#include "client/draft.h"
#include "template.h"

#include <cell/kit.h>

extern const struct cell_kit mail_kit;

/* One part of a mail, as its template has it. */
struct source {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	const struct macro_value *argument; /* that names the file */
	const char *path;
	enum draft_part part;
	struct template_reader reader;
};

/* An error at a LINE of SOURCE. Returns CELL_INVALID_ARGUMENT. */
#define source_refuse(source, line, format, ...)                                             \
	cell_macro_refuse((source)->work, (source)->mine, (source)->argument,                \
			  "%s:%u: " format, (source)->path, line __VA_OPT__(, ) __VA_ARGS__)

/* Check SOURCE against the struct, and add the statements that render it to PIECE. */
int source_compile(struct source *source, struct cell_piece *piece);
