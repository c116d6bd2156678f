/* security::subject and security::pii: see security-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit security_kit;
