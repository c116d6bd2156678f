/* The state of the log cell, and its handlers. */
#pragma once

#include "file.h"
#include "intake.h"
#include "recent.h"

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

struct log_handlers;

/* Readers that wait for lines. Each is woken for every line. */
#define LOG_FOLLOWERS_MAX 64
/* Memory for recent lines. */
#define LOG_RECENT_BYTES ((size_t)16 * 1024 * 1024)
#define LOG_RECENT_LINES ((size_t)128 * 1024)

struct log {
	struct cell_call *call;
	struct ev_loop *loop;
	struct recent *recent;
	struct files *files;
	struct intake_counts counts;
	bool has_output;        /* lines also go to stderr */
	uint64_t output_dropped; /* lines that did not fit there, since the last report */
	uint64_t write_errors;
	int fault; /* of the last write, or 0; health tells it */
	struct source *sources;
	unsigned n_sources;
	ev_timer tick;                    /* runs while a source holds something back */
	int followers[LOG_FOLLOWERS_MAX]; /* eventfds; -1: free */
	unsigned n_followers;
};

extern const struct log_handlers log_handlers;
