/* A lock as a source: the cells that a C project calls, with the schemas that it was built
 * with. */
#include "cmd.h"

#include "disk.h"
#include "locked.h"

#include <dirent.h>
#include <string.h>
#include <unistd.h>

/* The path of the file in FOLDER whose name ends in SUFFIX, or NULL. */
static const char *file_find(const char *folder, const char *suffix)
{
	DIR *dir = opendir(folder);
	const char *path = NULL;

	if (!dir)
		return NULL;
	for (const struct dirent *entry; !path && (entry = readdir(dir));) {
		const char *at = strstr(entry->d_name, suffix);

		if (at && strcmp(at, suffix) == 0 && entry->d_name[0] != '.')
			path = gen_printf("%s/%s", folder, entry->d_name);
	}
	(void)closedir(dir);
	return path;
}

static int schema_add(struct round *round, const char *folder, const struct locked_cell *cell)
{
	/* An older cellc wrote a file for each schema. */
	const char *old = file_find(gen_printf("%s/exp/cell", folder), cell->suffix);
	const char *path = old ?: gen_printf("%s/generated", folder);
	struct ops_schema_report report;
	char *text = NULL;
	int r = 0;

	watch_file(round, path);
	if (access(path, F_OK) == 0)
		r = disk_read_text(path, &text, &round->error);
	if (r < 0)
		return r;
	if (text && !old)
		text = locked_schema_find(text, cell->suffix);
	if (!text)
		return cell_fail(
			&round->error, CELL_NOT_FOUND,
			"%s has no schema of cell '%s'; run cell fetch while that cell runs",
			folder, cell->name);
	if (!locked_schema_parse(text, cell_arena(command_call(round->command)), &report))
		return cell_fail(&round->error, CELL_DATA_LOSS,
				 "%s is damaged; run cell fetch", path);
	source_add_report(round, &report, cell->name, basename(path));
	return 0;
}

int source_add_lock(struct round *round, const char *path)
{
	const char *folder = disk_folder(path);
	struct locked_cell *cells;
	size_t n = 0;
	char *text;
	int r;

	watch_file(round, path);
	r = disk_read_text(path, &text, &round->error);
	if (r == 0)
		r = locked_cells_parse(text, path, &cells, &n, &round->error);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = schema_add(round, folder, &cells[i]);
	return r;
}
