/* cell ai review */
#pragma once

#include "project.h"

/*
 * Build PROJECT, check its functions, and store and show the findings. A model is asked once
 * about a function's text, unless AGAIN. Returns 0 or the command's error.
 */
int review_run(struct project *project, const struct server_conf *server, bool again);
