/*
 * A route's path, in the syntax of google.api.http: "/orders/{id}", "/files/{path=**}" or
 * "/orders/{id}:cancel". Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

/* Segments of a path, and placeholders in it. */
#define ROUTE_SEGMENTS_MAX 32
#define ROUTE_VALUES_MAX   16

/* Segments that are not literal. The second is the last one, and takes all that is left. */
#define SEGMENT_ONE  "*"
#define SEGMENT_REST "**"

struct pattern {
	const char *segments[ROUTE_SEGMENTS_MAX];
	size_t n_segments;
	const char *suffix; /* behind the ':', or NULL */
	const char *names[ROUTE_VALUES_MAX];
	struct pattern_span {
		uint8_t first, last; /* the segments of a placeholder */
	} spans[ROUTE_VALUES_MAX];
	size_t n_names;
	size_t at; /* after an error: the wrong byte */
};

/* Texts of *PATTERN are in ARENA. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int pattern_parse(struct pattern *pattern, const char *text, struct cell_arena *arena,
		  struct cell_error *err);

/* The same for a path without placeholders, such as a prefix. */
int pattern_parse_plain(struct pattern *pattern, const char *text, struct cell_arena *arena,
			struct cell_error *err);
