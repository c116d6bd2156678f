/* Requests for OpenAI's chat completions, and the reading of a model's answers. Pure. */
#pragma once

#include "finding.h"

#include <cell/arena.h>

/*
 * A request without the server's settings; the caller's. NULL if SOURCE is not UTF-8. INPUTS
 * describes the parameters.
 */
json_t *chat_review_request(const char *source, const json_t *inputs,
			    struct cell_arena *arena);
json_t *chat_test_request(const char *source, const json_t *inputs, struct cell_arena *arena);

/* The model's text, which lives in REPLY. NULL if REPLY is not a chat completion. */
const char *chat_content(const json_t *reply);

/* Add the findings in CONTENT to LIST. False if CONTENT is nonsense. */
bool chat_read_findings(const char *content, const struct span *span, json_t *list);

/* The statements of the test in CONTENT, in ARENA. NULL unless they call FUNCTION, and
 * assert. */
const char *chat_read_test(const char *content, const char *function,
			   struct cell_arena *arena);
