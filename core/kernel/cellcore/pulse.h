/*
 * Liveness checks. An instance that got a client, or left one without an answer, is asked for
 * a sign of life a second later. It is killed if it stays silent for the `watchdog` time of
 * its manifest. An idle instance is never asked, and one that a debugger holds is never killed.
 * Pure.
 */
#pragma once

#include "kernel.h"

/* INSTANCE has something to do from now on. */
void pulse_expect(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns);
/* It answered. */
void pulse_heard(struct kernel *kernel, struct kernel_instance *instance);
/* It was asked and has not answered yet, so other instances are preferred. */
bool pulse_is_missing(const struct kernel_instance *instance);
/* For step_tick(): its deadline has passed. */
void pulse_timeout(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns);
