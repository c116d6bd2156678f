/* Variables that cell-sandbox adds to those of a manifest. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

struct cell_manifest;

/* Add NAME=VALUE. Each returns 0 or -ENOMEM, also for an argument that is NULL. */
int variable_add(struct cell_manifest *manifest, const char *name, const char *value,
		 struct cell_arena *arena, struct cell_error *err);

/* The same for a value of N WORDS, with spaces between them. */
int variable_add_list(struct cell_manifest *manifest, const char *name,
		      const char *const *words, size_t n, struct cell_arena *arena,
		      struct cell_error *err);
