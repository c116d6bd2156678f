/*
 * The parts of OPS, and the watchdog's question, that only the program can answer.
 */
#pragma once

#include <stdbool.h>

struct cell_call;
struct host;
struct ops_schema_report;

/* Waits for the answer, which lives in main()'s call. Returns 0 or the call's status. */
int ops_ask_schema(struct host *host, struct ops_schema_report *ret_report);

/* From now on Ping, Health, SetLogLevel and Pulse ask the program, and a drain tells it. */
void ops_take_over(struct host *host);

/* Whether the program serves, but answers no ping until CALL's deadline. */
bool ops_is_silent(struct host *host, struct cell_call *call);
