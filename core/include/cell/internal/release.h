/* What the users of proto/ops_release.proto share. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/deliver.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/manifest.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <ops_release.cell.h>

/* Of one version, encoded. A deployment has two, and must fit into a value of consensus. */
#define DECLARATIONS_MAX_BYTES ((size_t)256 << 10)
/* In a Release: the new version, and the stable one. */
#define RELEASE_VERSIONS_MAX 2

/* Whether SCHEMA, which may be NULL, has a method or a folder that CELL is to call. */
static inline bool schema_has_marks_of(const struct ops_schema_report *schema,
				       const char *cell)
{
	struct part set;

	if (!schema)
		return false;
	if (strcmp(cell, HTTP_CELL) == 0)
		return http_marks_scan(schema, NULL, NULL, &(size_t){ 0 }) > 0;
	set = descriptor_of(schema->file_descriptor_set, schema->n_file_descriptor_set);
	descriptor_walk(file, set, DESCRIPTOR_SET_FILE)
		descriptor_walk(service, file, DESCRIPTOR_FILE_SERVICE)
			descriptor_walk(method, service, DESCRIPTOR_SERVICE_METHOD) {
				const char *deliverer = deliverer_of(
					descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS));

				if (deliverer && strcmp(deliverer, cell) == 0)
					return true;
			}
	return false;
}

/* Whether it has a route, a job or a subscriber. */
static inline bool schema_has_marks(const struct ops_schema_report *schema)
{
	return schema_has_marks_of(schema, HTTP_CELL) ||
	       schema_has_marks_of(schema, JOBS_CELL) ||
	       schema_has_marks_of(schema, STREAM_CELL);
}

/* Its body is then a Bucket of proto/blob.proto. */
static inline bool declares_bucket(const struct ops_declaration *item)
{
	return strcmp(item->cell, "blob") == 0 && starts_with(item->name, "bucket ");
}

/* Whether a version of RELEASE declares something that CELL provides. */
static inline bool release_needs(const struct ops_release *release, const char *cell)
{
	for (size_t i = 0; i < release->n_versions; i++) {
		const struct ops_declarations *version = &release->versions[i];

		if (schema_has_marks_of(version->schema, cell))
			return true;
		for (size_t k = 0; k < version->n_items; k++)
			if (strcmp(version->items[k].cell, cell) == 0)
				return true;
	}
	return false;
}

/* Whether RELEASE has ended for a thing that a release gave (IS_RELEASED), or a start. */
static inline bool release_withdraws(const struct ops_release *release, bool is_released)
{
	return release->state == OPS_RELEASE_STATE_ENDED ||
	       (release->state == OPS_RELEASE_STATE_SUPERSEDED && is_released);
}

/* For a handler of Releases.Match on NODE. Returns 0, or an error in CALL. */
static inline int release_check(struct cell_call *call, const char *node,
				const struct ops_release *release)
{
	if (!facts_caller_is(call, "nucleus") ||
	    strcmp(cell_call_peer(call)->node, node) != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only this node's nucleus tells of releases");
	if (!cell_name_is_valid(release->program) ||
	    release->n_versions > RELEASE_VERSIONS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the release of '%.63s' makes no sense", release->program);
	return 0;
}

/*
 * Whether the start of PROGRAM is to change nothing, if a release has given its things. That
 * release may have ended a moment ago. Waits.
 */
static inline bool release_is_in_force(struct cell_call *call, const char *program)
{
	return core_get_deployment(call, &(struct core_deployment_request){ program },
				   &(struct core_deployment){ 0 }) != CELL_NOT_FOUND;
}
