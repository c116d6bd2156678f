/* The secret fields of a topic's schema. Pure. */
#pragma once

#include "../../core/libcell-json/schema.h"

/* Whether SCHEMA has a secret field that is not secret in OLD, which may be NULL. */
bool secrecy_grows(const struct schema *old, const struct schema *schema);
