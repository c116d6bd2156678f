/* What `renamed` of proto/ops_release.proto says of topics and groups. Both wait. */
#pragma once

#include "stream.h"

#include <ops_release.cell.h>

/*
 * Give each renamed topic of RELEASE its aliases. That creates it, also on a node where the
 * program does not run: an outbox may publish there under any of its names.
 */
int renames_match_topics(struct stream *self, struct cell_call *call,
			 const struct ops_release *release);

/*
 * Give GROUP, which VERSION declares, its stored names, its aliases and its cells. A group
 * that a build has made under one of the aliases is deleted.
 */
int renames_match_group(struct stream *self, struct cell_call *call,
			const struct ops_declarations *version, struct topics_group *group);
