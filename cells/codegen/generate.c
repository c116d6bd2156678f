#include "generate.h"

#include "base/array.h"
#include "model/bundle.h"
#include "languages.h"

#include <errno.h>
#include <stdlib.h>

int generate_run(int (*fn)(void *userdata), void *userdata, struct cell_error *err)
{
	int r = gen_run_within(GENERATE_MEMORY_MAX_BYTES, fn, userdata);

	if (r == -ENOMEM)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the schemas need too much memory, limit %u MiB",
				 GENERATE_MEMORY_MAX_BYTES >> 20);
	return r;
}

static int job_configure(struct job *job, const struct codegen_request *request)
{
	job->emitter = language_find(request->language);
	if (!job->emitter)
		return job_refuse(job, NULL, "unknown language '%.40s'; choose one of %s",
				  request->language,
				  code_replace(language_choices(), "|", ", "));
	if (request->n_reuse && !job->emitter->has_reuse)
		return job_refuse(job, NULL, "the language %s takes no --reuse",
				  request->language);
	job->reuse = request->reuse;
	job->n_reuse = request->n_reuse;
	if (!*request->package)
		return 0;
	if (!job->emitter->has_package)
		return job_refuse(job, NULL, "the language %s takes no package name",
				  request->language);
	if (!name_is_path(request->package) || strpbrk(request->package, "+ "))
		return job_refuse(job, NULL, "'%.80s' is not a valid package name",
				  request->package);
	job->package = request->package;
	return 0;
}

static int groups_check(struct job *job)
{
	for (size_t i = 0; i < job->model->n_messages; i++) {
		const struct model_message *m = job->model->messages[i];

		for (size_t k = 0; k < m->n_fields; k++)
			if (m->fields[k].is_group && !job->emitter->has_groups)
				return job_refuse(
					job, m->file,
					"%s.%s: groups are not supported in %s; use a message",
					m->full_name, m->fields[k].name,
					job->emitter->language);
	}
	return 0;
}

static int path_compare(const void *left, const void *right)
{
	const struct codegen_file *a = left, *b = right;

	return strcmp(a->path, b->path);
}

static int output_make(struct job *job, struct codegen_output *ret_output)
{
	struct codegen_file *files = NULL;
	struct map paths = { 0 };
	size_t n = 0;

	for (const struct job_file *from = job->files; from; from = from->next) {
		const char *text = code_text(&from->code);
		const struct codegen_file file = {
			.path = from->path,
			.text = gen_printf("%s " GENERATE_MARK "\n%s%s",
					   job->emitter->comment, *text ? "\n" : "", text),
		};

		if (!name_is_path(file.path))
			return job_refuse(job, NULL, "'%s' is not a safe output path",
					  file.path);
		if (map_put(&paths, file.path, from))
			return job_refuse(job, NULL, "two output files are named %s",
					  file.path);
		array_add(files, n, file);
	}
	if (!files)
		return job_refuse(job, NULL, "the schemas define nothing");
	qsort(files, n, sizeof *files, path_compare);
	*ret_output = (struct codegen_output){ .files = files,
					       .n_files = n,
					       .is_folder = job->emitter->is_folder };
	return 0;
}

int generate(const struct codegen_request *request, job_stock_fn *run_stock,
	     struct codegen_output *ret_output, struct cell_error *err)
{
	struct bundle bundle;
	struct model model;
	struct job job = { .model = &model, .run_stock = run_stock };
	int r = job_configure(&job, request);

	if (r == 0)
		r = bundle_build(&bundle, request->schemas, request->n_schemas, &job.error);
	if (r == 0 && !(job.emitter->must_match_protoc && bundle_has_well_known(&bundle)))
		bundle_drop_empty_options(&bundle);
	if (r == 0)
		r = model_build(&model, &bundle, &job.error);
	if (r == 0)
		r = groups_check(&job);
	if (r == 0)
		r = job.emitter->emit(&job);
	if (job.error.code)
		r = job.error.code;
	if (r == 0)
		r = output_make(&job, ret_output);
	return r < 0 ? cell_fail(err, r, "%s", job.error.text) : 0;
}
