/*
 * A program's buckets follow its release (proto/ops_release.proto), or else its last start.
 * A bucket that it no longer declares keeps its objects, and loses its grants.
 */
#pragma once

#include "state.h"

struct core_instance_info;

int release_serve(struct blob *blob, struct cell_call *call);

/* The provider's callback. A program that starts names all its buckets there. */
int release_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		      bool only_check);

/* INFO is ready. If it has named no bucket, then it has none. Never waits. */
void release_note_ready(struct blob *blob, const struct core_instance_info *info);

/* For the health: a withdrawal that keeps failing, or else `undeclared`. */
struct cell_error release_trouble(const struct blob *blob);

/* Set `undeclared` of BLOB. Waits. */
void undeclared_find(struct blob *blob, struct cell_call *call);
