#include "stamp.h"

#include <cell/internal/path.h>
#include <string.h>

/* One file for all records, so an edit does not change each of them. */
#define STAMP RECORDS "/stamp"

static const char *file_hash(const struct project *project, const char *path)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	size_t len;
	char *text;

	if (path_read_text(path, FILE_MAX_BYTES, &scratch, &text, &len, NULL) < 0)
		return "unreadable";
	return project_hash(project, text);
}

void stamp_check(struct project *project)
{
	json_auto_t *stamp = record_read(project, STAMP);
	const json_t *records = json_object_get(stamp, "records"), *hash;
	const char *path;

	json_object_foreach(json_object_get(stamp, "files"), path, hash) {
		if (strcmp(json_string_value(hash) ?: "", file_hash(project, path)) != 0)
			return;
	}
	for (size_t i = 0; i < project->n_functions; i++)
		project->functions[i].is_current =
			json_object_get(records, project->functions[i].path) != NULL;
}

json_t *stamp_hash_files(const struct project *project)
{
	json_t *files = json_object();

	for (size_t i = 0; i < project->n_units; i++)
		for (size_t k = 0; k < project->units[i].n_files; k++) {
			const char *path = project->units[i].files[k];

			if (!json_object_get(files, path))
				(void)json_object_set_new(files, path,
							  json_string(
								  file_hash(project, path)));
		}
	return files;
}

int stamp_save(struct project *project, json_t *files)
{
	json_auto_t *stamp =
		json_pack("{si sO s{}}", "format", RECORD_FORMAT, "files", files, "records");

	for (size_t i = 0; i < project->n_functions; i++)
		if (project->functions[i].is_current)
			(void)json_object_set_new(json_object_get(stamp, "records"),
						  project->functions[i].path, json_true());
	return record_write(project, STAMP, stamp);
}
