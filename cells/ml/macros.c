#include "macros.h"

static const struct cell_kit_macro macros[] = {
	{ 0 },
};

const struct cell_kit ml_kit = {
	.ns = "ml",
	.macros = macros,
	.header = "<cell/ml.h>",
	.link = "-lcell-ml",
	.calls = "ml",
};
