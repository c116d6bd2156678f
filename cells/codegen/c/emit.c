/* C: the files that protoc-gen-cell(1) writes, for the sources and the imports that they use.
 */
#include "../base/array.h"
#include "../emitter.h"

/* libcell has the code of these files and installs their headers: see proto/rules.mk. */
static bool is_in_libcell(const struct model_file *file)
{
	if (file->is_well_known)
		return strcmp(file->stem, "google/protobuf/descriptor") != 0;
	return name_is_in(file->stem, "common coord core macro nucleus ops table txn") &&
	       strcmp(file->package, gen_printf("cell.%s.v1", file->stem)) == 0;
}

static struct gen_options options_of(const struct model *model)
{
	struct gen_options options = { 0 };
	struct gen_prefix *prefixes = NULL;
	const char **wanted = NULL;

	for (size_t i = 0; i < model->n_files; i++) {
		const struct model_file *file = &model->files[i];
		const struct gen_prefix prefix = { file->package, file->flat_name };

		if (file->is_source || (file->is_used && !is_in_libcell(file)))
			array_add(wanted, options.n_wanted, file->name);
		if (!gen_name_package_noun(file->package))
			array_add(prefixes, options.n_prefixes, prefix);
	}
	options.wanted = wanted;
	options.prefixes = prefixes;
	return options;
}

/* The first line of TEXT names protoc-gen-cell. Our own mark replaces it. */
static void file_add(struct job *job, const char *path, const struct gen_text *text)
{
	gen_add(&job_file(job, path)->text, strchr(text->bytes, '\n') + 1);
}

/* Use the cell and the names of all languages. Without a package, libcellgen's differ. */
static void services_address(struct gen_file *file, const struct model_file *neutral)
{
	for (size_t i = 0; i < neutral->n_services; i++) {
		const struct model_service *from = &neutral->services[i];
		struct gen_service *service = &file->services[i];

		service->cell = from->cell;
		service->full_name = from->full_name;
		for (size_t k = 0; k < from->n_methods; k++) {
			service->methods[k].full_name = from->methods[k].full_name;
			service->methods[k].hash = from->methods[k].hash;
		}
	}
}

static int emit(struct job *job)
{
	const struct gen_options options = options_of(job->model);
	const set_proto *set = descriptor_unpack(descriptor_set(job->model, NULL));
	struct gen_model c;

	gen_model_build(&c, set->file, set->n_file, &options);
	if (c.errors.len)
		return job_refuse(job, NULL, "%s", strsep(&c.errors.bytes, "\n"));
	for (size_t i = 0; i < c.n_files; i++) {
		struct gen_text header = { 0 }, source = { 0 };
		struct gen_file *file = &c.files[i];

		if (!file->is_wanted)
			continue;
		services_address(file, &job->model->files[i]);
		gen_emit_header(&header, file);
		gen_emit_source(&source, &c, file);
		file_add(job, gen_printf("%s.cell.h", file->stem), &header);
		file_add(job, gen_printf("%s.cell.c", file->stem), &source);
	}
	return 0;
}

const struct emitter c_emitter = {
	.language = "c",
	.comment = "//",
	.indent = "\t",
	.is_folder = true,
	.emit = emit,
};
