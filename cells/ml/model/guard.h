/* Catches a crash inside the library, so that the call which caused it is known. */
#pragma once

/* On the loop's thread, once the loop runs. Other crashes still get libcell's report. */
void guard_install(void);

/* Returns 0, or the signal that has ended FN. Its allocations are then lost. */
int guard_run(void (*fn)(void *), void *userdata);
