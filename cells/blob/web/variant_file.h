/*
 * This node's cache of variants: STATE/variants/ID/RECIPE.3, where ID is the original's
 * content. A file has the form of layout.h. Its bytes are the image, and then its SHA-256 as
 * text. Nothing else depends on these files.
 */
#pragma once

#include "../layout.h"

struct blob_local_file;
struct strbuf;

/* Whether RECIPE is fit to be the name of such a file. */
bool variant_recipe_is_valid(const char *recipe);

/* That of the folder, if RECIPE is "". NULL without memory. */
const char *variant_path(const struct blob *blob, struct cell_call *call, const char *id,
			 const char *recipe);

/* Set the size and the checksum of OBJECT, and count the file as used. False if it is
 * missing. */
bool variant_file_describe(struct cell_call *call, const char *path,
			   struct blob_object *object);

/* Add the checksums and the footer to FILE, a variant of the content ID. */
void variant_file_finish(struct strbuf *file, const char *id);

/* Make BYTES the file PATH. Waits. */
int variant_file_put(struct cell_call *call, const char *path, struct cell_bytes bytes);

/* Open FILE, and check all of it. Waits. CELL_DATA_LOSS: it was damaged, and is removed. */
int variant_file_open(struct blob *blob, struct cell_call *call,
		      const struct blob_local_file *file, int *ret_fd);

/* The range is inside the image. Waits. */
int variant_file_read(struct blob *blob, struct cell_call *call,
		      const struct blob_local_file *file, uint64_t offset, uint64_t length,
		      struct content_sink sink);

/* Remove all variants of the content ID. */
void variant_files_remove(const struct blob *blob, struct cell_call *call, const char *id);

/* A task for a struct blob. Once a day, it removes the files that nobody has used for 30
 * days. */
void variant_files_sweep(struct cell_call *call, void *blob);
