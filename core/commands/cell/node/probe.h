/*
 * Programs that are only asked something: what version they are, whether they work here.
 */
#pragma once

#define PROBE_MAX_BYTES 4096

/* Run ARGV, give its output (both streams, NUL-terminated); its exit status, or -1. */
int probe(const char *const *argv, char out[static PROBE_MAX_BYTES]);

/* Cut TEXT after its first line; returns it. */
char *probe_first_line(char *text);
