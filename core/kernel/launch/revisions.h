/* The manifests of deployed cells, which the resolver names: one for each revision. */
#pragma once

#include "launch.h"

struct core_deployment;

/* As Core.SetDeployment. After an error nothing has changed. */
int revisions_set(struct launch *launch, const struct core_deployment *deployment,
		  struct cell_error *err);
/* As Core.GetDeployment. The answer lives in the arena of the turn. */
int revisions_get(struct launch *launch, const char *name, struct core_deployment *ret,
		  struct cell_error *err);

/*
 * After an upgrade: one more revision of CELL, whose manifest was at the absolute PATH. It
 * has no manifest if that file is gone. NULL without memory.
 */
struct kernel_revision *revisions_restore(struct launch *launch, struct kernel_cell *cell,
					  uint64_t number, const char *path);

/* Read CELL's manifests again if its overrides have changed. */
void revisions_refresh(struct launch *launch, struct kernel_cell *cell);

/* Free all revisions. */
void revisions_close(struct launch *launch);
