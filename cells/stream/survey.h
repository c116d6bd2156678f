/*
 * A node with topics of its own asks the other nodes what they have. So it follows when the
 * mesh replicates a topic, and health tells of messages that a group does not get.
 */
#pragma once

#include "stranding.h"

#include <cell/internal/condition.h>

struct stream;
struct topic;

enum survey_urgency {
	SURVEY_NEVER,
	SURVEY_SOON, /* some seconds after the last round */
	SURVEY_NOW,
};

struct survey {
	bool is_running;
	enum survey_urgency wanted;
	uint64_t n_begun, n_ended; /* rounds */
	struct condition changed;
	struct task_lock naming; /* held by survey_check_name() */
};

/*
 * Ask each node where `stream` runs. *RET_MESH lives in CALL, and has no `obstacle`.
 * Waits.
 */
int survey_take(struct stream *self, struct cell_call *call,
		struct stream_overview *ret_mesh);
/* Whether each node has its own TOPIC, and no program has asked for that. */
bool topic_may_be_stranded(const struct stream *self, const struct topic *topic);
/* Have a task make a round. Never waits. */
void survey_ask(struct stream *self, enum survey_urgency urgency);
/* The first message of TOPIC waits for a round: the mesh may have replicated it. */
int survey_before_publish(struct stream *self, struct cell_call *call, struct topic *topic);
/*
 * Before a message goes to the topic NAME. CELL_UNAVAILABLE: another node knows NAME as that
 * of a renamed topic, so the broker would get a second one. The same if this node is cut off,
 * and the topic is new to it. Waits.
 */
int survey_check_name(struct stream *self, struct cell_call *call, const char *name);
