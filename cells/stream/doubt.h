/*
 * A cell may have handled a message whose answer was lost. Only its own inbox knows. So a
 * group that moves to another cell must not go on by itself while such a message is
 * unfinished.
 *
 * A lane stores the Doubt of proto/topics.proto before its first delivery, so a crash leaves
 * it. The lane removes it when it stops with all answers. Only a released group can move.
 */
#pragma once

#include <cell/call.h>

struct group;
struct lane;

/* Of a lane. */
struct doubt {
	char cell[64];     /* that its note names; "" = it has stored none */
	bool is_inherited; /* an earlier lane has left a note */
};

/* Before LANE opens at POSITION. FAILED_PRECONDITION: another cell has left a note. */
int doubt_begin(struct lane *lane, struct cell_call *call, uint64_t position);
/* LANE has stopped, and has stored which messages are finished. */
int doubt_end(struct lane *lane, struct cell_call *call);
/* Let the present cell of GROUP get the messages that are in doubt. */
int doubt_accept(struct group *group, struct cell_call *call, uint32_t partition);
