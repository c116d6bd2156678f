/* The canonical files of one package, merged from several schemas. */
#pragma once

#include "descriptor.h"
#include "../base/map.h"

#include <cell/error.h>

struct codegen_schema;

/* Of one descriptor set. The largest public APIs have about 4 MiB. */
#define BUNDLE_SCHEMA_MAX_BYTES (8u << 20)
/* Of one set, and of the bundle. It also bounds the recursion over imports. */
#define BUNDLE_FILES_MAX 1024

struct bundle_file {
	file_proto *proto;
	const char *origin; /* the schema that brought it, for messages */
	struct map cells;   /* see bundle_cell() */
	bool is_source;
	enum { BUNDLE_NEW, BUNDLE_OPEN, BUNDLE_PLACED } state; /* while sorting */
};

struct bundle {
	struct bundle_file **files; /* sorted by name, but each after its imports */
	size_t n_files;
	struct map by_name;
};

/*
 * Merge the selected files of the N untrusted SCHEMAS, and their imports. Returns 0,
 * CELL_INVALID_ARGUMENT, CELL_RESOURCE_EXHAUSTED, or CELL_ALREADY_EXISTS for a conflict.
 */
int bundle_build(struct bundle *ret_bundle, const struct codegen_schema *schemas, size_t n,
		 struct cell_error *err);

/* The only cell that serves FILE's SERVICE, or else the only one that serves FILE; or NULL.
 */
const char *bundle_cell(const struct bundle_file *file, const char *service);

/* Make `rpc A(B) returns (C) {}` equal to the same method with ';'. */
void bundle_drop_empty_options(struct bundle *bundle);

/* Whether BUNDLE has a file of protobuf's own, such as timestamp.proto. */
bool bundle_has_well_known(const struct bundle *bundle);
