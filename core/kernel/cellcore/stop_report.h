/*
 * RUNDIR/stop-report tells `cell down` how a stop goes, also when no call can do that any
 * more. Its first line has the longest stop-timeout of a program on a port, in milliseconds.
 * Each further line names a cell that was killed.
 */
#pragma once

#include "daemon.h"

void stop_report_begin(struct daemon *daemon);

/* The process of INSTANCE has ended while the node stops. Reports it if it was killed. */
void stop_report_ended(const struct daemon *daemon, const struct kernel_instance *instance,
		       bool is_clean);
