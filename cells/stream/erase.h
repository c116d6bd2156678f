/* Deletes the topics and groups of removed programs: proto/ops_erase.proto. */
#pragma once

#include <stdbool.h>

struct cell_call;
struct group;
struct stream;
struct topic;

int erase_serve(struct stream *self, struct cell_call *call);

/* Delete GROUP with its position and dead letters. Waits for its handlers. */
int erase_group(struct group *group, struct cell_call *call);
/* Delete TOPIC, which has no group. A broker keeps its messages. */
int erase_topic(struct stream *self, struct cell_call *call, struct topic *topic);
/* Take TOPIC, which has no group, out of the catalog. Its messages stay in the logs. */
int erase_declaration(struct stream *self, struct cell_call *call, struct topic *topic);

/*
 * Whether the topic NAME has just been erased here. Other nodes announce it until their own
 * turn comes, so this one must not learn it again.
 */
bool erase_is_recent(const struct stream *self, const char *name);

/* At the end: hand what was erased back to the catalog, which frees it. */
void erase_deinit(struct stream *self);
