/*
 * A renamed topic or group stays stored under its first name. Its later names are aliases,
 * and a request may use any of them. So both versions of a program serve at once, and an undo
 * moves nothing. No function here waits.
 */
#pragma once

#include "topics.cell.h"

/* A group remembers so many earlier names of its function. */
#define FORMER_METHODS_MAX 8

struct group;
struct stream;
struct topic;

/* By any name. An alias counts more than another's stored name. NULL if there is none. */
struct topic *topic_named(const struct stream *self, const char *name);
struct group *group_named(const struct stream *self, const char *topic, const char *name);
bool group_has_name(const struct group *group, const char *name);

/* The name of that topic in the logs. NAME itself if there is no such topic. */
const char *topic_stored_name(const struct stream *self, const char *name);
/* Whether TOPIC's name has become an alias of another. merge.c then removes TOPIC. */
bool topic_gives_way(const struct stream *self, const struct topic *topic);

/* Add a copy of NAME to the list, unless that has it. Returns 0 or -ENOMEM. */
int alias_add(struct cell_call *call, size_t *n, const char *const **list, const char *name);

/*
 * Give NEXT the aliases and the present name of IN. FAILED_PRECONDITION: one of them is an
 * alias of another topic.
 */
int topic_aliases_take(const struct stream *self, struct cell_call *call,
		       const struct stream_topic *in, struct stream_topic *next);

/* Put the stored names into GROUP's settings. Its declared name becomes the present one. */
int group_resolve(const struct stream *self, struct cell_call *call,
		  struct topics_group *group);
/* NEXT will replace OLD. Give it OLD's aliases, cells and methods. */
int group_history_take(struct cell_call *call, const struct topics_group *old,
		       struct topics_group *next);
