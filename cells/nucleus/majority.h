/* Serves proto/majority.proto. */
#pragma once

#include "nucleus.h"

extern const struct majority_handlers majority_handlers;
