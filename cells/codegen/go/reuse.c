/* Decides which files get their types from a package that protoc-gen-go has written. */
#include "go.h"

#include <cell/internal/text.h>
#include <fnmatch.h>
#include <string.h>

/* Apply RULE, "PATTERN[=PATH]". The path "" stands for the file's go_package. */
static int rule_apply(struct go_package *package, const char *rule)
{
	const struct model *model = package->job->model;
	char *path = gen_printf("%s", rule);
	const char *pattern = strsep(&path, "=");
	bool has_match = false;

	for (size_t i = 0; i < model->n_files; i++) {
		if (fnmatch(pattern, model->files[i].name, 0) != 0)
			continue;
		has_match = true;
		if (path || !package->homes[i].path)
			package->homes[i].path = path ?: "";
	}
	return has_match
		       ? 0
		       : job_refuse(package->job, NULL,
				    "--reuse '%.80s' matches no file; use a name such as %s",
				    pattern, model->files[model->n_files - 1].name);
}

static int home_resolve(struct go_package *package, const struct model_file *file)
{
	struct go_home *home = &package->homes[file->index];
	const char *path = home->path;

	if (!*path && file->proto->options)
		path = file->proto->options->go_package ?: "";
	path = gen_printf("%.*s", (int)strcspn(path, ";"), path);
	if (!*path)
		return job_refuse(package->job, file,
				  "it has no go_package; add --reuse %s=IMPORT_PATH",
				  file->name);
	home->is_reused = true;
	home->path = strcmp(home->path, ".") == 0 ? NULL : path;
	if (home->path && (!name_is_path(code_replace(path, "~", "_")) || strchr(path, ' ')))
		return job_refuse(
			package->job, file,
			"'%.80s' is not a Go import path; use --reuse %s=IMPORT_PATH", path,
			file->name);
	/* The existing code refers to the existing types of its imports. */
	for (size_t i = 0; i < file->n_imports; i++)
		if (!package->homes[file->imports[i]->index].path)
			package->homes[file->imports[i]->index].path = "";
	return 0;
}

int go_reuse_plan(struct go_package *package)
{
	const struct job *job = package->job;
	const struct model *model = job->model;
	struct scope aliases = { 0 };
	int r = 0;

	package->homes = gen_take(model->n_files * sizeof *package->homes);
	for (size_t i = 0; r == 0 && i < job->n_reuse; i++)
		r = rule_apply(package, job->reuse[i]);
	for (size_t i = model->n_files; r == 0 && i-- > 0;) {
		const struct model_file *file = &model->files[i];

		if (file->is_well_known) {
			const char *path = go_import_path(file);

			package->homes[i] = (struct go_home){ path, true };
			(void)map_put(&package->aliases, path,
				      scope_claim(&aliases, base_name(path)));
		} else if (package->homes[i].path) {
			r = home_resolve(package, file);
		}
	}
	for (size_t i = 0; r == 0 && i < model->n_files; i++) {
		const char *path = package->homes[i].path;
		const char *stem = code_replace(model->files[i].flat_name, "_", "");

		if (path && !map_get(&package->aliases, path))
			(void)map_put(&package->aliases, path,
				      scope_claim(&aliases, gen_printf("%spb", stem)));
	}
	return r;
}
