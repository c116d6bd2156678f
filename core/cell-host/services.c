#include "services.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/internal/text.h>
#include <string.h>

#include <ops.cell.h>
#include <outline.cell.h>

struct builder {
	struct cell_arena *arena;
	struct cell_error *err;
	cell_invoke_fn *invoke;
	struct outline_file *files; /* each once; those of OPS come first */
	struct cell_bytes *encoded; /* of each file */
	size_t n_files;
};

static int decode(struct builder *b, const struct cell_message_type *type, void *out,
		  const uint8_t *bytes, size_t len)
{
	return type->decode(out, bytes, len, CELL_DECODE_BYTES_STAY, b->arena, b->err);
}

/* Copies of a file may differ in comments, so their bytes are not compared. */
static bool has_file(const struct builder *b, const struct outline_file *file)
{
	for (size_t i = 0; i < b->n_files; i++)
		if (strcmp(b->files[i].name, file->name) == 0 &&
		    strcmp(b->files[i].package, file->package) == 0)
			return true;
	return false;
}

static int add_files(struct builder *b, const struct outline_set *set)
{
	for (size_t i = 0; i < set->n_files; i++) {
		struct outline_file *file = &b->files[b->n_files];
		int r = decode(b, &outline_file_type, file, set->files[i].at,
			       set->files[i].len);

		if (r < 0)
			return cell_wrap(b->err, r, "file %zu", i + 1);
		if (!has_file(b, file))
			b->encoded[b->n_files++] = set->files[i];
	}
	return 0;
}

/* *ret_set has the files of REPORT that libcell does not publish already, each once. */
static int read_files(struct builder *b, const struct ops_schema_report *report,
		      struct outline_set *ret_set)
{
	struct outline_set ours, theirs;
	int r;

	r = decode(b, &outline_set_type, &ours, ops_service.schema, ops_service.schema_len);
	if (r == 0)
		r = decode(b, &outline_set_type, &theirs, report->file_descriptor_set,
			   report->n_file_descriptor_set);
	if (r < 0)
		return r;
	b->files =
		cell_arena_calloc(b->arena, ours.n_files + theirs.n_files, sizeof *b->files);
	b->encoded = cell_arena_calloc(b->arena, ours.n_files + theirs.n_files,
				       sizeof *b->encoded);
	if (!b->files || !b->encoded)
		return no_memory(b->err, "%zu files", theirs.n_files);
	r = add_files(b, &ours);
	if (r == 0)
		r = add_files(b, &theirs);
	if (r == 0)
		*ret_set = (struct outline_set){ .n_files = b->n_files - ours.n_files,
						 .files = b->encoded + ours.n_files };
	return r;
}

/* The rule of protoc-gen-cell. */
static uint8_t channel_of(const char *package)
{
	if (strcmp(package, "cell.ops.v1") == 0)
		return CELL_CHANNEL_OPS;
	if (strcmp(package, "cell.macro.v1") == 0)
		return CELL_CHANNEL_MACRO;
	if (strcmp(package, "cell.consensus.v1") == 0 ||
	    starts_with(package, "cell.replica."))
		return CELL_CHANNEL_CONSENSUS;
	return CELL_CHANNEL_APP;
}

/* cell_serve() only compares the methods of different services. */
static int check_hashes(const struct cell_service *service, struct cell_error *err)
{
	const struct cell_method *methods = service->methods;

	for (size_t i = 0; i < service->n_methods; i++)
		for (size_t j = 0; j < i; j++)
			if (methods[i].hash == methods[j].hash)
				return cell_fail(err, CELL_INVALID_ARGUMENT,
						 "%s and %s have the same hash; rename one",
						 methods[j].full_name, methods[i].name);
	return 0;
}

static int add_methods(struct builder *b, struct cell_service *service,
		       const struct outline_service *outline, uint8_t channel)
{
	size_t n = outline->n_methods;
	struct cell_method *methods = cell_arena_calloc(b->arena, n + 1, sizeof *methods);
	cell_invoke_fn **invoke = cell_arena_calloc(b->arena, n + 1, sizeof *invoke);

	if (!methods || !invoke)
		return no_memory(b->err, "%zu methods", n);
	for (size_t i = 0; i < n; i++) {
		const struct outline_method *method = &outline->methods[i];
		char *name =
			cell_arena_printf(b->arena, "%s/%s", service->name, method->name);

		if (!name)
			return no_memory(b->err, "%zu methods", n);
		methods[i] = (struct cell_method){
			.name = method->name,
			.full_name = name,
			.hash = cell_method_hash(name),
			.flags = (method->client_streams ? CELL_METHOD_CLIENT_STREAM : 0) |
				 (method->server_streams ? CELL_METHOD_SERVER_STREAM : 0),
			.channel = channel,
			.in = &cell_raw_type,
			.out = &cell_raw_type,
		};
		invoke[i] = b->invoke;
	}
	service->methods = methods;
	service->invoke = invoke;
	service->n_methods = n;
	return check_hashes(service, b->err);
}

static bool is_named(const char *full_name, const char *package, const char *name)
{
	size_t len = strlen(package);

	if (len == 0)
		return strcmp(full_name, name) == 0;
	return strncmp(full_name, package, len) == 0 && full_name[len] == '.' &&
	       strcmp(full_name + len + 1, name) == 0;
}

static int find_methods(struct builder *b, struct cell_service *service)
{
	for (const struct outline_file *file = b->files; file < b->files + b->n_files; file++)
		for (size_t i = 0; i < file->n_services; i++)
			if (is_named(service->name, file->package, file->services[i].name))
				return add_methods(b, service, &file->services[i],
						   channel_of(file->package));
	return cell_fail(b->err, CELL_INVALID_ARGUMENT, "no file defines the service '%s'",
			 service->name);
}

int services_build(struct services *ret_services, const struct ops_schema_report *report,
		   cell_invoke_fn *invoke, struct cell_arena *arena, struct cell_error *err)
{
	struct builder b = { .arena = arena, .err = err, .invoke = invoke };
	struct outline_set set = { 0 };
	struct cell_service *all;
	struct cell_bytes schema;
	size_t n = 0;
	int r = read_files(&b, report, &set);

	if (r < 0)
		return r;
	all = cell_arena_calloc(arena, report->n_services + 1, sizeof *all);
	schema = message_encode(arena, &outline_set_type, &set);
	if (!all || !schema.at)
		return no_memory(err, "%zu services", report->n_services);
	for (size_t i = 0; i < report->n_services; i++) {
		if (strcmp(report->services[i], ops_service.name) == 0)
			continue;
		all[n] = (struct cell_service){ .name = report->services[i],
						.schema = schema.at };
		r = find_methods(&b, &all[n++]);
		if (r < 0)
			return r;
	}
	/* libcell joins the schemas of all services, so the first one can carry every file.
	 */
	all[0].schema_len = schema.len;
	*ret_services = (struct services){ .all = all, .n = n };
	return 0;
}
