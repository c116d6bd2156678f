/* The macros graphql::. Each checks its handler and puts a mark: see graphql-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit graphql_kit;
