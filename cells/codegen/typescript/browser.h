/*
 * A client for a page. It is made from the OpenAPI document of the cell http, so only that
 * cell decides how a route looks.
 */
#pragma once

#include "../base/code.h"

#include <jansson.h>

extern const char browser_runtime[];

/* Write the module for DOCUMENT. Call it inside gen_run(). */
void browser_write(struct code *code, json_t *document);
