/* default(database()) */
#pragma once

#include <cell/internal/driver/external.h>

/* As `defaults` of struct driver_external_ops. */
int defaults_evaluate(struct driver_session *s, const struct driver_view *view,
		      const bool *is_wanted, struct value *row);
