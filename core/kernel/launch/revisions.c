#include "revisions.h"

#include "../cellcore/deployment.h"
#include "catalog.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <core.cell.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct revision {
	struct kernel_revision kernel;
	struct cell_manifest *manifest; /* the kernel's, ours to free */
	uint64_t overrides;             /* their stamp */
	char label[sizeof "revision=18446744073709551615"];
	char path[];
};

#define revision_of(of_kernel) list_entry(of_kernel, struct revision, kernel)

static void revision_free(struct revision *revision)
{
	list_unlink(&revision->kernel.in_cell);
	cell_manifest_free(revision->manifest);
	free(revision->kernel.labels);
	free(revision);
}

/* REVISION takes over MANIFEST, which may be NULL, also on failure. */
static int revision_take(struct revision *revision, struct cell_manifest *manifest)
{
	size_t n = manifest ? manifest->n_labels : 0;
	const char **labels = calloc(n + 1, sizeof *labels);
	struct kernel_revision *facts = &revision->kernel;

	if (!labels) {
		cell_manifest_free(manifest);
		return -ENOMEM;
	}
	cell_manifest_free(revision->manifest);
	free(facts->labels);
	facts->manifest = revision->manifest = manifest;
	facts->labels = labels;
	facts->n_labels = 0;
	if (facts->number)
		labels[facts->n_labels++] = revision->label;
	for (size_t i = 0; i < n; i++)
		labels[facts->n_labels++] = manifest->labels[i];
	return 0;
}

/* It has no manifest yet, and is in no cell. NULL without memory. */
static struct revision *revision_new(uint64_t number, const char *path)
{
	struct revision *revision = calloc(1, sizeof *revision + strlen(path) + 1);

	if (!revision)
		return NULL;
	revision->kernel.number = number;
	revision->kernel.path = memcpy(revision->path, path, strlen(path));
	(void)snprintf(revision->label, sizeof revision->label, "revision=%" PRIu64, number);
	if (revision_take(revision, NULL) == 0)
		return revision;
	free(revision);
	return NULL;
}

/* On failure the manifest that it has stays. */
static int revision_read(const struct launch *launch, struct revision *revision,
			 const char *name, struct cell_error *err)
{
	const char *overrides = launch->daemon.conf.overrides;
	struct cell_manifest *manifest;
	struct stat st;
	int r;

	revision->overrides = cell_manifest_overrides_stamp(overrides, name);
	if (stat(revision->path, &st) < 0 || !S_ISREG(st.st_mode))
		return cell_fail(err, CELL_NOT_FOUND, "no manifest at '%s'", revision->path);
	r = cell_manifest_read_overridden(&manifest, revision->path, overrides, err);
	if (r < 0)
		return r;
	if (strcmp(manifest->name, name) != 0) {
		r = cell_fail(err, CELL_INVALID_ARGUMENT,
			      "%s: the manifest names another cell, '%s'", revision->path,
			      manifest->name);
		cell_manifest_free(manifest);
		return r;
	}
	return revision_take(revision, manifest) < 0 ? no_memory(err, "a revision") : 0;
}

struct kernel_revision *revisions_restore(struct launch *launch, struct kernel_cell *cell,
					  uint64_t number, const char *path)
{
	struct revision *revision = revision_new(number, path);
	struct cell_error ignored;

	if (!revision)
		return NULL;
	(void)revision_read(launch, revision, cell->name, &ignored);
	list_append(&cell->revisions, &revision->kernel.in_cell);
	return &revision->kernel;
}

void revisions_refresh(struct launch *launch, struct kernel_cell *cell)
{
	struct kernel_revision *facts;
	bool has_changed = false;
	struct cell_error err;
	uint64_t stamp;

	if (list_is_empty(&cell->revisions))
		return;
	stamp = cell_manifest_overrides_stamp(launch->daemon.conf.overrides, cell->name);
	list_walk(facts, &cell->revisions, struct kernel_revision, in_cell) {
		if (revision_of(facts)->overrides == stamp)
			continue;
		has_changed = true;
		if (revision_read(launch, revision_of(facts), cell->name, &err) < 0 &&
		    facts->is_listed)
			cell_log(CELL_LOG_WARN, "catalog", "manifest_refused",
				 "manifest_of=%s reason=\"%s\"", cell->name,
				 QUOTED(err.text));
	}
	if (has_changed && cell->has_deployment)
		catalog_deployed(launch, cell);
}

/* Free the revisions that nothing refers to, or ALL. */
static void revisions_sweep(struct launch *launch, bool all)
{
	const struct kernel *kernel = &launch->daemon.kernel;
	struct kernel_revision *facts;

	for (size_t i = 0; i < kernel->n_cells; i++)
		list_walk(facts, &kernel->cells[i]->revisions, struct kernel_revision,
			  in_cell)
			if (all || deployment_is_done_with(kernel, facts))
				revision_free(revision_of(facts));
}

void revisions_close(struct launch *launch)
{
	revisions_sweep(launch, true);
}

/* ---- what the resolver says ----------------------------------------------------------- */

static bool path_stays_inside(const char *path)
{
	if (path[0] == '/' || !path[0])
		return false;
	for (const char *at = path; *at; at += strspn(at, "/")) {
		size_t len = strcspn(at, "/");

		if (len == 2 && at[0] == '.' && at[1] == '.')
			return false;
		at += len;
	}
	return true;
}

static int deployment_check(const struct core_deployment *in, struct cell_error *err)
{
	if (!cell_name_is_valid(in->cell))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.63s' is not a valid cell name", in->cell);
	if (in->n_revisions > DEPLOYMENT_REVISIONS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%zu revisions of %s, limit %d",
				 in->n_revisions, in->cell, DEPLOYMENT_REVISIONS_MAX);
	for (size_t i = 0; i < in->n_revisions; i++) {
		const struct core_revision *revision = &in->revisions[i];
		bool is_own = revision->number > 0;

		for (size_t j = 0; j < i; j++)
			is_own = is_own && in->revisions[j].number != revision->number;
		if (!is_own)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "each revision of %s needs its own number above 0",
					 in->cell);
		if (!path_stays_inside(revision->manifest))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "'%.120s' is not a path below the state folder",
					 revision->manifest);
	}
	return 0;
}

/* The revision that CELL has already, or a new one with its manifest. */
static int revision_get(struct launch *launch, struct kernel_cell *cell,
			const struct core_revision *wanted, struct kernel_revision **ret,
			struct cell_error *err)
{
	const char *path = cell_arena_printf(&launch->daemon.arena, "%s/%s",
					     launch->rundir.state, wanted->manifest);
	struct kernel_revision *facts;
	struct revision *revision;

	if (!path)
		return no_memory(err, "a revision");
	list_walk(facts, &cell->revisions, struct kernel_revision, in_cell) {
		if (facts->number != wanted->number || strcmp(facts->path, path) != 0)
			continue;
		*ret = facts;
		return facts->manifest
			       ? 0
			       : revision_read(launch, revision_of(facts), cell->name, err);
	}
	revision = revision_new(wanted->number, path);
	if (!revision)
		return no_memory(err, "a revision");
	list_append(&cell->revisions, &revision->kernel.in_cell);
	*ret = &revision->kernel;
	return revision_read(launch, revision, cell->name, err);
}

/* Take the name from the catalog. What runs under it keeps its manifest, as revision 0. */
static int cell_take_over(struct launch *launch, struct kernel_cell *cell,
			  const char *replaces, struct cell_error *err)
{
	struct revision *former = revision_new(0, kernel_cell_path(cell));
	struct kernel_instance *instance;
	struct cell_manifest *manifest;
	int r;

	if (!former)
		return no_memory(err, "a revision");
	list_append(&cell->revisions, &former->kernel.in_cell);
	r = catalog_give_up(launch, cell, replaces, &manifest, err);
	if (r < 0)
		return r;
	(void)revision_take(former, manifest);
	former->overrides =
		cell_manifest_overrides_stamp(launch->daemon.conf.overrides, cell->name);
	list_walk(instance, &cell->instances, struct kernel_instance, in_cell) {
		if (!instance->revision)
			instance->revision = &former->kernel;
		if (instance->state == KERNEL_READY)
			kernel_instance_work(&launch->daemon.kernel, instance,
					     KERNEL_WORK_TELL);
	}
	return 0;
}

static int cell_deploy(struct launch *launch, struct kernel_cell *cell,
		       const struct core_deployment *in, struct cell_error *err)
{
	struct kernel_revision *listed[DEPLOYMENT_REVISIONS_MAX], *facts;
	size_t n = in->ended ? 0 : in->n_revisions;
	bool has_changed = cell->has_deployment == in->ended;
	int r = 0;

	for (size_t i = 0; i < n && r == 0; i++)
		r = revision_get(launch, cell, &in->revisions[i], &listed[i], err);
	if (r == 0 && !cell->has_deployment)
		r = cell_take_over(launch, cell, in->replaces, err);
	if (r < 0)
		return r;
	list_walk(facts, &cell->revisions, struct kernel_revision, in_cell) {
		bool is_listed = false;

		for (size_t i = 0; i < n; i++)
			is_listed = is_listed || listed[i] == facts;
		has_changed = has_changed || is_listed != facts->is_listed;
		facts->is_listed = is_listed;
	}
	cell->has_deployment = !in->ended;
	if (has_changed)
		catalog_deployed(launch, cell);
	deployment_changed(&launch->daemon.kernel, cell, in->ended ? 0 : in->shed_ms,
			   clock_ns(CLOCK_MONOTONIC));
	return 0;
}

int revisions_set(struct launch *launch, const struct core_deployment *deployment,
		  struct cell_error *err)
{
	struct kernel *kernel = &launch->daemon.kernel;
	struct kernel_cell *cell;
	int r = deployment_check(deployment, err);

	if (r < 0)
		return r;
	if (kernel->is_stopping)
		return cell_fail(err, CELL_UNAVAILABLE, "the node stops");
	catalog_lookup(&launch->daemon, deployment->cell);
	cell = kernel_cell_find(kernel, deployment->cell);
	if (deployment->ended && !(cell && cell->has_deployment))
		return 0;
	cell = kernel_cell_add(kernel, deployment->cell);
	r = cell ? cell_deploy(launch, cell, deployment, err) : no_memory(err, "a cell");
	revisions_sweep(launch, false);
	return r;
}

int revisions_get(struct launch *launch, const char *name, struct core_deployment *ret,
		  struct cell_error *err)
{
	const struct kernel_cell *cell = kernel_cell_find(&launch->daemon.kernel, name);
	const struct kernel_revision *facts;
	struct core_revision *all;

	if (!cell || !cell->has_deployment)
		return cell_fail(err, CELL_NOT_FOUND, "'%.63s' is not deployed", name);
	all = cell_arena_calloc(&launch->daemon.arena, DEPLOYMENT_REVISIONS_MAX, sizeof *all);
	if (!all)
		return no_memory(err, "a deployment");
	*ret = (struct core_deployment){ .cell = cell->name,
					 .revisions = all,
					 .shed_ms = cell->shed_ms };
	list_walk(facts, &cell->revisions, struct kernel_revision, in_cell)
		if (facts->is_listed)
			all[ret->n_revisions++] = (struct core_revision){
				.number = facts->number,
				.manifest = facts->path + strlen(launch->rundir.state) + 1,
			};
	return 0;
}
