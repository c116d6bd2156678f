/* The log on an outside server, through the cell kafka or nats. */
#pragma once

#include "log.h"

/*
 * The log that `server` in FOLDER/stream.conf chooses. *ret_log stays as it is if that is the
 * embedded one. It does not wait, and the log lasts as long as the process.
 */
int broker_log_choose(struct cell_call *call, const char *folder, struct log **ret_log);

/* The log of KIND, which is "kafka" or "nats". */
struct log *broker_log(const char *kind);
