#include "bundle.h"

#include "../base/array.h"
#include "canonical.h"
#include "../base/name.h"

#include "codegen.cell.h"

#include <stdlib.h>

/* A key and a value of bundle_file.cells. No service or cell has such a name. */
#define WHOLE_FILE    "*"
#define SEVERAL_CELLS "*"

/* One schema on its way into the bundle. */
struct intake {
	struct bundle *bundle;
	const struct codegen_schema *schema;
	const char *origin;
	set_proto *set;
	struct bundle_file **merged; /* for each file of the set; NULL: not yet */
	struct map listed;           /* the services that the schema names */
	struct cell_error *err;
};

static int proto_compare(const file_proto *a, const file_proto *b)
{
	struct blob left = descriptor_pack(&a->base), right = descriptor_pack(&b->base);

	if (left.len != right.len)
		return left.len < right.len ? -1 : 1;
	return memcmp(left.bytes, right.bytes, left.len);
}

/* `rpc A(B) returns (C) {}` has empty options. With ';' it has none. */
static service_proto *without_empty_options(const service_proto *service)
{
	service_proto *copy = gen_take(sizeof *copy);

	*copy = *service;
	copy->method = gen_take(copy->n_method * sizeof(method_proto *));
	for (size_t i = 0; i < copy->n_method; i++) {
		method_proto *method = copy->method[i] = gen_take(sizeof *method);

		*method = *service->method[i];
		if (method->options &&
		    !protobuf_c_message_get_packed_size(&method->options->base))
			method->options = NULL;
	}
	return copy;
}

/* FILE without what may differ between two copies of one schema. */
static const file_proto *meaning_of(const file_proto *file)
{
	file_proto *copy = gen_take(sizeof *copy);

	*copy = *file;
	copy->source_code_info = NULL;
	copy->service = gen_take(copy->n_service * sizeof(service_proto *));
	for (size_t i = 0; i < copy->n_service; i++)
		copy->service[i] = without_empty_options(file->service[i]);
	return copy;
}

static int file_merge(struct intake *in, size_t index)
{
	struct bundle *bundle = in->bundle;
	file_proto *proto = in->set->file[index];
	struct bundle_file *file = map_get(&bundle->by_name, proto->name);

	if (!file) {
		file = gen_take(sizeof *file);
		*file = (struct bundle_file){ .proto = proto, .origin = in->origin };
		array_add(bundle->files, bundle->n_files, file);
		(void)map_put(&bundle->by_name, proto->name, file);
	} else if (proto_compare(meaning_of(proto), meaning_of(file->proto)) != 0 &&
		   !(canonical_is_well_known(proto) &&
		     canonical_is_well_known(file->proto))) {
		return cell_fail(in->err, CELL_ALREADY_EXISTS,
				 "%s and %s have different files named %s; "
				 "generate a package for each",
				 file->origin, in->origin, proto->name);
	} else if (proto_compare(proto, file->proto) > 0) {
		/* Comments and protobuf's version may differ. The order must not decide. */
		file->proto = proto;
	}
	in->merged[index] = file;
	return 0;
}

/*
 * The nearest file called NAME before the file at FROM, or else after it; or SIZE_MAX. A cell
 * joins the sets of its services, so its own common.proto may stand beside that of OPS.
 */
static size_t file_find(const set_proto *set, const char *name, size_t from)
{
	for (size_t back = 1; back <= set->n_file; back++) {
		size_t i = (from + set->n_file - back) % set->n_file;

		if (strcmp(set->file[i]->name, name) == 0)
			return i;
	}
	return SIZE_MAX;
}

/* Add the file at INDEX and its imports. */
static int file_add(struct intake *in, size_t index)
{
	file_proto *proto = in->set->file[index];
	int r;

	if (in->merged[index])
		return 0;
	r = canonical_make(proto, in->err);
	if (r < 0)
		return cell_wrap(in->err, r, "%s", in->origin);
	r = file_merge(in, index);
	for (size_t i = 0; r == 0 && i < proto->n_dependency; i++) {
		size_t import = file_find(in->set, proto->dependency[i], index);

		if (import == SIZE_MAX)
			return cell_fail(in->err, CELL_INVALID_ARGUMENT,
					 "%s: %s imports '%s', which is missing", in->origin,
					 proto->name, proto->dependency[i]);
		r = file_add(in, import);
	}
	return r;
}

static void cell_note(struct bundle_file *file, const char *service, const char *cell)
{
	const char *other = map_put(&file->cells, service, cell);

	if (other && strcmp(other, cell) != 0)
		(void)map_put(&file->cells, service, SEVERAL_CELLS);
}

const char *bundle_cell(const struct bundle_file *file, const char *service)
{
	const char *cell =
		map_get(&file->cells, service) ?: map_get(&file->cells, WHOLE_FILE);

	return cell && strcmp(cell, SEVERAL_CELLS) != 0 ? cell : NULL;
}

static bool is_listed(const struct intake *in, const file_proto *file, size_t service)
{
	const char *package = canonical_package(file), *name = file->service[service]->name;

	return name &&
	       map_get(&in->listed, *package ? gen_printf("%s.%s", package, name) : name);
}

static int source_add(struct intake *in, size_t index)
{
	const char *cell = in->schema->cell;
	struct bundle_file *file;
	int r = file_add(in, index);

	if (r < 0)
		return r;
	file = in->merged[index];
	file->is_source = true;
	if (!*cell)
		return 0;
	cell_note(file, WHOLE_FILE, cell);
	for (size_t i = 0; i < file->proto->n_service; i++)
		if (is_listed(in, file->proto, i))
			cell_note(file, file->proto->service[i]->name, cell);
	return 0;
}

/* Whether FILE has one of the listed services; or any, if the schema selects nothing. */
static bool is_served(const struct intake *in, const file_proto *file)
{
	if (gen_package_channel(canonical_package(file)) != CELL_CHANNEL_APP)
		return false;
	for (size_t i = 0; i < file->n_service; i++)
		if (is_listed(in, file, i))
			return true;
	return file->n_service && !in->schema->n_services && !in->schema->n_files;
}

static int sources_add(struct intake *in)
{
	const struct codegen_schema *schema = in->schema;
	bool has_source = schema->n_files > 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < schema->n_files; i++) {
		size_t index = file_find(in->set, schema->files[i], 0);

		if (index == SIZE_MAX)
			return cell_fail(in->err, CELL_INVALID_ARGUMENT,
					 "the descriptor set has no file '%s'",
					 schema->files[i]);
		r = source_add(in, index);
	}
	for (size_t i = 0; i < schema->n_services; i++)
		(void)map_put(&in->listed, schema->services[i], schema);
	for (size_t i = 0; r == 0 && i < in->set->n_file; i++) {
		if (is_served(in, in->set->file[i])) {
			has_source = true;
			r = source_add(in, i);
		}
	}
	return has_source ? r
			  : cell_fail(in->err, CELL_INVALID_ARGUMENT,
				      "%s has no service on the app channel", in->origin);
}

static bool has_names(const set_proto *set)
{
	for (size_t i = 0; i < set->n_file; i++)
		if (!set->file[i]->name)
			return false;
	return true;
}

static int schema_add(struct bundle *bundle, const struct codegen_schema *schema,
		      struct cell_error *err)
{
	const struct blob blob = { schema->file_descriptor_set,
				   schema->n_file_descriptor_set };
	struct intake in = { .bundle = bundle, .schema = schema, .err = err };

	if (*schema->cell && !name_is_cell(schema->cell))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is not a valid cell name", schema->cell);
	in.origin = *schema->origin ? schema->origin
		    : *schema->cell ? gen_printf("cell '%s'", schema->cell)
				    : "a schema";
	if (blob.len > BUNDLE_SCHEMA_MAX_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%s: the descriptor set has %zu bytes, limit %u", in.origin,
				 blob.len, BUNDLE_SCHEMA_MAX_BYTES);
	in.set = descriptor_unpack(blob);
	if (!in.set || !has_names(in.set))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: the descriptor set is malformed", in.origin);
	if (in.set->n_file > BUNDLE_FILES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "%s has %zu files, limit %d",
				 in.origin, in.set->n_file, BUNDLE_FILES_MAX);
	in.merged = gen_take(in.set->n_file * sizeof(struct bundle_file *));
	return sources_add(&in);
}

/* Append FILE to SORTED, after its imports. */
static int file_place(struct bundle *sorted, struct bundle_file *file, struct cell_error *err)
{
	const file_proto *proto = file->proto;
	int r = 0;

	if (file->state == BUNDLE_PLACED)
		return 0;
	if (file->state == BUNDLE_OPEN)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %s imports itself",
				 file->origin, proto->name);
	file->state = BUNDLE_OPEN;
	for (size_t i = 0; r == 0 && i < proto->n_dependency; i++)
		r = file_place(sorted, map_get(&sorted->by_name, proto->dependency[i]), err);
	file->state = BUNDLE_PLACED;
	array_add(sorted->files, sorted->n_files, file);
	return r;
}

static int name_compare(const void *left, const void *right)
{
	const struct bundle_file *const *a = left, *const *b = right;

	return strcmp((*a)->proto->name, (*b)->proto->name);
}

int bundle_build(struct bundle *ret_bundle, const struct codegen_schema *schemas, size_t n,
		 struct cell_error *err)
{
	struct bundle merged = { 0 }, sorted = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = schema_add(&merged, &schemas[i], err);
	if (r < 0)
		return r;
	if (!merged.files)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the request has no schema");
	if (merged.n_files > BUNDLE_FILES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the schemas have %zu files, limit %d", merged.n_files,
				 BUNDLE_FILES_MAX);
	qsort(merged.files, merged.n_files, sizeof(struct bundle_file *), name_compare);
	sorted.by_name = merged.by_name;
	for (size_t i = 0; r == 0 && i < merged.n_files; i++)
		r = file_place(&sorted, merged.files[i], err);
	if (r == 0)
		*ret_bundle = sorted;
	return r;
}

void bundle_drop_empty_options(struct bundle *bundle)
{
	for (size_t i = 0; i < bundle->n_files; i++) {
		file_proto *file = bundle->files[i]->proto;

		file->service = meaning_of(file)->service;
	}
}

bool bundle_has_well_known(const struct bundle *bundle)
{
	for (size_t i = 0; i < bundle->n_files; i++)
		if (canonical_is_well_known(bundle->files[i]->proto))
			return true;
	return false;
}
