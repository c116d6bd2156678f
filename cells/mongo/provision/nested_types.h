/* The types of nested members in a collection that is not external. */
#pragma once

#include "collection.h"

#include <cell/internal/driver/provision.h>

/*
 * Refuse a struct whose new values would get another type than the stored ones of COLLECTION
 * have. It reads the first documents.
 */
int nested_types_check(struct driver_provision *p, const char *collection);
