/*
 * The host gives its program tables, buckets, locks, topics, jobs and telemetry.
 * The program sends the steps of assist.proto, and the host runs them with libcell. So a
 * language needs only a thin helper.
 */
#pragma once

struct assist;
struct host;

/* Listen in the host's folder, before the program starts. Returns 0 or -errno. */
int assist_open(struct host *host);

/* Why the program's last declaration of tables failed, or NULL. HOST owns the text. */
const char *assist_refusal(const struct host *host);

/* Add the program's tables to what describe_write() has written. Returns 0 or -errno. */
int assist_describe(struct host *host);

/* Stop listening. cell_close() frees the rest. Accepts a host that never listened. */
void assist_close(struct host *host);
