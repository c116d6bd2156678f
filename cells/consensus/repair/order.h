/*
 * `cell consensus reset` and `recover` change a member's files. The cell does that itself
 * when it starts, since it owns them, and may be unable to start with them. The command
 * leaves an order in the state folder, restarts the cell, and reads the answer from the same
 * file.
 *
 * An order counts only while its command has it locked. So a command that was killed leaves
 * nothing that a later start would carry out.
 */
#pragma once

#include <cell/cell.h>

#define ORDER_FILE "order"
/* Files from elsewhere wait in this folder of the state folder. */
#define ORDER_INCOMING "incoming"
/* The parts of a member's state. */
#define ORDER_PARTS "member", "log", "store"

enum order_kind {
	ORDER_RESET = 1, /* set this member's files aside */
	ORDER_RECOVER,   /* make a new cluster of them */
	ORDER_ADOPT,     /* both, but the second with the incoming files */
};

struct order {
	enum order_kind kind;
	char aside[32];   /* a new folder in the state folder, for the old files */
	int needs_others; /* only if the cluster works without this member */
	int is_answered;
	struct cell_error answer;
};

/*
 * Carry out the order in the state folder DIR of NODE, if there is one. Waits for the disk.
 * CALL is the root call.
 */
void order_obey(struct cell_call *call, const char *dir, const char *node);
