/*
 * The programs that use core.sock: proto/outside.proto. Many run only for a moment, so their
 * paths are remembered.
 */
#pragma once

#include <stddef.h>
#include <sys/types.h>

struct daemon;
struct order_call;

struct outside_paths {
	char text[2400]; /* oldest first, each with its NUL; so much fits in the answer */
	size_t len;
};

/* Remember the program of PID, if Linux tells it. The oldest paths make room. */
void outside_remember(struct daemon *daemon, pid_t pid);

/* The order ListOutside. */
int outside_list(struct order_call *call);

/* The order AdmitCommand. */
int outside_admit(struct order_call *call);
