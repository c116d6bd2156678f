/* telemetry::mutations. */
#pragma once

#include <cell/kit.h>

int mutations_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const void *arguments);
int mutations_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *arguments);
