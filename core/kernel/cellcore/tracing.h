/* Tells instances the node's `trace-sample`: see cell-tracing(7). */
#pragma once

#include "daemon.h"

/* Tell INSTANCE, which has said that it is ready. */
void tracing_tell(struct daemon *daemon, struct kernel_instance *instance);

/* Tell every instance that is ready. */
void tracing_tell_all(struct daemon *daemon);
