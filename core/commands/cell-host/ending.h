/*
 * The end of an instance: stop the program, and tell cellcore and the callers why.
 */
#pragma once

struct host;

/*
 * RESULT is that of starting or serving; its text is in the host's call. Waits some seconds
 * at most. Returns how the host should end, as a status of waitpid().
 */
int ending_run(struct host *host, int result);
