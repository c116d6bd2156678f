/* How the control protocol describes an instance. */
#pragma once

#include "daemon.h"

struct core_instance_info;

/* The strings live as long as INSTANCE. USAGE reads memory and CPU, which is slow. */
void info_of_instance(struct daemon *daemon, const struct kernel_instance *instance,
		      bool usage, struct core_instance_info *ret);
