/*
 * A folder of products: cells/NAME/, include/, lib/ and proto/. The functions block, and
 * return as copy_path() does.
 */
#pragma once

#include "../package/package.h"
#include "copy.h"
#include "record.h"

/* Check and copy what PACKAGE provides, from the folder of its build to the new PRODUCTS. */
int products_collect(const struct package *package, const char *built, const char *products,
		     struct cell_error *err);

/* The path in PRODUCTS of MANIFEST, one of a package's `cells`. */
const char *products_manifest(const char *products, const char *manifest);

/* Copy the headers, libraries and protos of the products in copy->from. */
int products_merge(struct copy *copy);

/* Add a hash of each cell and each other folder to RECORD. */
int products_record(const struct package *package, const char *products,
		    struct record *record, struct cell_error *err);

/* "sha256:HEX" of all that products_merge() copies. */
int products_hash_merged(const char *products, const char **ret_hash, struct cell_error *err);
