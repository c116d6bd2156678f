/* Answers to the requests of other nodes. */
#pragma once

#include "packet.h"

struct kad_node;

/* FROM may be forged: nothing here trusts it before a token or a ping has proved it. */
void kad_serve(struct kad_node *node, const struct endpoint *from,
	       const struct kad_packet *request);
