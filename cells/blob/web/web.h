/* Signed addresses and variants of objects: the service of proto/blob_web.proto. */
#pragma once

#include "variant.h"

struct web {
	unsigned n_reads;
	struct variants variants;
	bool has_old_peer;         /* a server cannot read sealed permits */
	uint64_t next_check_at_ns; /* of that */
};

int web_serve(struct blob *blob, struct cell_call *call);
