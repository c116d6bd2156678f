#include "services.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/internal/text.h>
#include <string.h>

#include <ops.cell.h>

struct builder {
	struct cell_arena *arena;
	struct cell_error *err;
	cell_invoke_fn *invoke;
	struct part files; /* a set that has each once; those of OPS come first */
};

static bool have_same(struct part a, struct part b, uint32_t number)
{
	a = descriptor_get(a, number);
	b = descriptor_get(b, number);
	return part_len(&a) == part_len(&b) && memcmp(a.at, b.at, part_len(&a)) == 0;
}

/* Copies of a file may differ in comments, so their bytes are not compared. */
static bool has_file(struct part set, struct part file)
{
	descriptor_walk(known, set, DESCRIPTOR_SET_FILE)
		if (have_same(known, file, DESCRIPTOR_NAME) &&
		    have_same(known, file, DESCRIPTOR_FILE_PACKAGE))
			return true;
	return false;
}

static int read_files(struct builder *b, struct part set)
{
	uint8_t *end = cell_arena_alloc(b->arena, ops_service.schema_len + part_len(&set));

	if (!end)
		return no_memory(b->err, "%zu bytes of files", part_len(&set));
	if (!descriptor_is_valid(set))
		return cell_fail(b->err, CELL_INVALID_ARGUMENT,
				 "it is no valid FileDescriptorSet");
	b->files.at = end;
	b->files.end = end = mempcpy(end, ops_service.schema, ops_service.schema_len);
	descriptor_walk(file, set, DESCRIPTOR_SET_FILE)
		if (!has_file(b->files, file))
			b->files.end = end =
				mempcpy(end, file.start, (size_t)(file.end - file.start));
	return 0;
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

static int read_method(struct builder *b, const char *service, struct part from,
		       struct cell_method *method)
{
	const char *dot = strrchr(service, '.');
	const char *package =
		cell_arena_strndup(b->arena, service, dot ? (size_t)(dot - service) : 0);
	int r = descriptor_text(from, DESCRIPTOR_NAME, b->arena, &method->name, b->err);

	if (r < 0)
		return cell_wrap(b->err, r, "the methods of %s", service);
	method->full_name = cell_arena_printf(b->arena, "%s/%s", service, method->name);
	if (!package || !method->full_name)
		return no_memory(b->err, "the methods of %s", service);
	method->hash = cell_method_hash(method->full_name);
	method->channel = channel_of(package);
	method->in = method->out = &cell_raw_type;
	if (descriptor_get(from, DESCRIPTOR_METHOD_CLIENT_STREAMS).value)
		method->flags |= CELL_METHOD_CLIENT_STREAM;
	if (descriptor_get(from, DESCRIPTOR_METHOD_SERVER_STREAMS).value)
		method->flags |= CELL_METHOD_SERVER_STREAM;
	return 0;
}

static int find_methods(struct builder *b, struct cell_service *service)
{
	struct cell_method *methods;
	cell_invoke_fn **invoke;
	struct part described;
	size_t n = 0;

	if (!descriptor_lookup(b->files, DESCRIPTOR_FILE_SERVICE, service->name, &described))
		return cell_fail(b->err, CELL_INVALID_ARGUMENT,
				 "no file defines the service '%s'", service->name);
	descriptor_walk(method, described, DESCRIPTOR_SERVICE_METHOD)
		n++;
	service->methods = methods = cell_arena_calloc(b->arena, n + 1, sizeof *methods);
	service->invoke = invoke = cell_arena_calloc(b->arena, n + 1, sizeof *invoke);
	if (!methods || !invoke)
		return no_memory(b->err, "%zu methods", n);
	descriptor_walk(method, described, DESCRIPTOR_SERVICE_METHOD) {
		int r = read_method(b, service->name, method, &methods[service->n_methods]);

		if (r < 0)
			return r;
		invoke[service->n_methods++] = b->invoke;
	}
	return check_hashes(service, b->err);
}

int services_build(struct services *ret_services, const struct ops_schema_report *report,
		   cell_invoke_fn *invoke, struct cell_arena *arena, struct cell_error *err)
{
	struct builder b = { .arena = arena, .err = err, .invoke = invoke };
	struct cell_service *all;
	size_t n = 0;
	int r = read_files(&b, descriptor_of(report->file_descriptor_set,
					     report->n_file_descriptor_set));

	if (r < 0)
		return r;
	all = cell_arena_calloc(arena, report->n_services + 1, sizeof *all);
	if (!all)
		return no_memory(err, "%zu services", report->n_services);
	for (size_t i = 0; i < report->n_services; i++) {
		if (strcmp(report->services[i], ops_service.name) == 0)
			continue;
		/* libcell publishes the files of OPS already. */
		all[n] = (struct cell_service){ .name = report->services[i],
						.schema =
							b.files.at + ops_service.schema_len };
		r = find_methods(&b, &all[n++]);
		if (r < 0)
			return r;
	}
	/* libcell joins the schemas of all services, so the first one can carry every file.
	 */
	all[0].schema_len = part_len(&b.files) - ops_service.schema_len;
	*ret_services = (struct services){ .all = all, .n = n };
	return 0;
}
