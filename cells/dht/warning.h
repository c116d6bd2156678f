/* What people are told about a wrong clock. Each function returns OUT. */
#pragma once

#include "kad/node.h"
#include "kad/put.h"

#define WARNING_SIZE 200

/* How the clock of NODE differs from those of its peers; "" if not by much. */
const char *warning_of_clock(char out[WARNING_SIZE], const struct kad_node *node);

/* Why PUT has ended with KAD_PUT_REFUSED. */
const char *warning_of_put(char out[WARNING_SIZE], const struct kad_put *put);
