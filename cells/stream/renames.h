/* What `renamed` of proto/ops_release.proto says of topics and groups. */
#pragma once

#include "stream.h"

#include <ops_release.cell.h>

/*
 * Give each renamed topic of RELEASE its aliases. That creates it, also on a node where the
 * program does not run: an outbox may publish there under any of its names. Waits.
 */
int renames_match_topics(struct stream *self, struct cell_call *call,
			 const struct ops_release *release);

/*
 * Give GROUP, which VERSION declares, its stored names, its aliases and its cells. A group
 * that a build has made under one of the aliases is deleted. Waits.
 */
int renames_match_group(struct stream *self, struct cell_call *call,
			const struct ops_declarations *version, struct topics_group *group);

/* The first name of a topic or group that VERSION declares. NULL without memory. */
const char *renames_first_topic(struct cell_call *call,
				const struct ops_declarations *version, const char *name);
const char *renames_first_group(const struct ops_declarations *version,
				const struct stream_subscription *of);

/* Give GROUP all names of its cell. Returns 0 or -ENOMEM. */
int renames_read_cell(struct cell_call *call, const struct ops_declarations *version,
		      struct topics_group *group);
/* Whether the cell of RELEASE has ever had the name CELL. */
bool renames_had_cell(const struct ops_release *release, const char *cell);
