/*
 * This node as a server (cell-servers(7)). The roster says who the servers are. cellcore
 * gives them their rights, so it must hear of each change.
 */
#pragma once

#include "gateway.h"

/* Before the gateway listens: become the first server, if node.conf says so. */
int server_start(struct gateway *gateway);

/* The roster has changed. */
void server_review(struct gateway *gateway);

/* 0 if this node may be a server; CELL_FAILED_PRECONDITION if node.conf or cellcore refuses.
 */
int server_check_consent(struct cell_call *call);

/* Tell cellcore who the servers are now, and wait for its answer. */
int server_tell(struct gateway *gateway, struct cell_call *call);
