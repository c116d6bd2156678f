/* The client of an OpenAI-compatible server. */
#pragma once

#include "../conf.h"

#include <jansson.h>

/* The server refuses this request, for example as too long. It may take others. */
#define HTTP_REFUSED 1

struct question {
	const struct server_conf *server;
	json_t *request;       /* NULL: nothing is asked */
	int result;            /* 0, HTTP_REFUSED or CELL_UNAVAILABLE */
	const char *content;   /* the model's text, in ARENA */
	struct cell_error err; /* may quote the server */
	struct cell_arena arena;
};

/* Send up to PARALLEL_MAX questions at once, and wait for all results. */
void http_ask(struct question *questions, size_t n);
void question_deinit(struct question *question);
