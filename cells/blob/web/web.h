/* Signed addresses and variants of objects: the service of proto/blob_web.proto. */
#pragma once

#include "variant.h"

struct web {
	unsigned n_reads;
	struct variants variants;
};

int web_serve(struct blob *blob, struct cell_call *call);
