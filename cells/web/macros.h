/* The macros web::. See web-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit web_kit;
