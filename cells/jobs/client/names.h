/* The names of renamed jobs and signals: see Renamed in proto/jobs.proto. Pure. */
#pragma once

#include <jobs.cell.h>
#include <string.h>

#define NAME_OF_JOB    "job"
#define NAME_OF_SIGNAL "signal"

/* The entry of this KIND that has ever had NAME; or NULL. */
static inline const struct jobs_renamed *renamed_find(struct jobs_names all, const char *kind,
						      const char *name)
{
	for (size_t i = 0; i < all.n_renamed; i++) {
		const struct jobs_renamed *it = &all.renamed[i];

		for (size_t k = 0; k < it->n_names; k++)
			if (strcmp(it->kind, kind) == 0 && strcmp(it->names[k], name) == 0)
				return it;
	}
	return NULL;
}

/* What rows have in place of NAME. */
static inline const char *name_first(struct jobs_names all, const char *kind,
				     const char *name)
{
	const struct jobs_renamed *found = renamed_find(all, kind, name);

	return found ? found->names[0] : name;
}

/* What people see in place of NAME. */
static inline const char *name_present(struct jobs_names all, const char *kind,
				       const char *name)
{
	const struct jobs_renamed *found = renamed_find(all, kind, name);

	return found ? found->name : name;
}
