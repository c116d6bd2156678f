#include "linked.h"

#include "../libcell/wire/fileset.h"
#include "../libcell/call/crash.h"
#include "../libcell/call/describe.h"
#include "../libcell/call/server.h"
#include "../table-client/tables.h"
#include "linked_kept.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/internal/descriptor.h>
#include <stdlib.h>
#include <string.h>

#include <ops.cell.h>

/* Every program has this file. Lasting state needs tables, so only entry.c brings that in. */
#pragma weak kept_load
#pragma weak kept_hook
#pragma weak kept_methods

/* --- finding ---------------------------------------------------------------------------- */

static bool is_kept(const struct cell_linked *record)
{
	return record->kind == CELL_LINKED_KEPT || record->kind == CELL_LINKED_KEPT_MEMBERS;
}

static const char *record_service(const struct cell_linked *record)
{
	if (record->kind == CELL_LINKED_METHOD)
		return cell_container_of(record, const struct cell_linked_method, linked)->service;
	if (record->kind == CELL_LINKED_SERVICE)
		return cell_container_of(record, const struct cell_linked_service, linked)->service;
	if (record->kind == CELL_LINKED_START || record->kind == CELL_LINKED_STOP ||
	    record->kind == CELL_LINKED_HEALTH)
		return cell_container_of(record, const struct cell_linked_hook, linked)->service;
	if (is_kept(record))
		return cell_container_of(record, const struct cell_linked_kept, linked)->service;
	return "";
}

struct linked_service *linked_find(const struct linked *linked, const char *name)
{
	for (size_t i = 0; i < linked->n_services; i++)
		if (strcmp(linked->services[i].name, name) == 0)
			return &linked->services[i];
	return NULL;
}

static struct linked_service *service_get(struct linked *linked, const char *name)
{
	struct linked_service *service = linked_find(linked, name);

	if (!service) {
		service = &linked->services[linked->n_services++];
		service->name = name;
	}
	return service;
}

/* The record of a state may come from several files; they must mean one struct. */
static int take_state(struct linked_service *service, const struct cell_linked_service *record,
		      struct cell_error *err)
{
	if (service->state_size && record->state_size && service->state_size != record->state_size)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "%s: two files disagree about its state: %zu and %zu bytes",
				 service->name, service->state_size, record->state_size);
	if (record->state_size)
		service->state_size = record->state_size;
	if (record->doc && *record->doc)
		service->doc = record->doc;
	return 0;
}

static int take_table(struct linked_service *service, const struct cell_linked_kept *record,
		      struct cell_error *err)
{
	if (service->kept && service->kept != record->table)
		return cell_fail(err, CELL_ALREADY_EXISTS, "%s: its state is kept in two tables, %s and %s",
				 service->name, service->kept->name, record->table->name);
	service->kept = record->table;
	service->is_partly_kept = record->linked.kind == CELL_LINKED_KEPT_MEMBERS;
	return 0;
}

static int method_order(const void *a, const void *b)
{
	const struct cell_linked_method *const *x = a, *const *y = b;

	return strcmp((*x)->method.name, (*y)->method.name);
}

/* Group what is there by service. */
static int find(struct linked *linked, struct cell_error *err)
{
	size_t n = linked->n ? linked->n : 1;

	linked->services = cell_arena_calloc(&linked->arena, n, sizeof *linked->services);
	if (!linked->services)
		return cell_fail(err, -ENOMEM, "linked services");
	for (size_t i = 0; i < linked->n; i++) {
		const struct cell_linked *record = linked->begin[i];
		struct linked_service *service;
		int r = 0;

		if (!*record_service(record) || record_is_repeated(linked->begin, i))
			continue;
		service = service_get(linked, record_service(record));
		if (record->kind == CELL_LINKED_SERVICE)
			r = take_state(service, cell_container_of(record, const struct cell_linked_service,
								  linked), err);
		else if (is_kept(record))
			r = take_table(service, cell_container_of(record, const struct cell_linked_kept,
								  linked), err);
		if (r < 0)
			return r;
		if (record->kind != CELL_LINKED_METHOD)
			continue;
		if (!service->methods)
			service->methods = cell_arena_calloc(&linked->arena, n,
							     sizeof(struct cell_linked_method *));
		if (!service->methods)
			return cell_fail(err, -ENOMEM, "linked services");
		service->methods[service->n_methods++] =
			cell_container_of(record, const struct cell_linked_method, linked);
	}
	for (size_t i = 0; i < linked->n_services; i++)
		if (linked->services[i].n_methods)
			qsort(linked->services[i].methods, linked->services[i].n_methods,
			      sizeof(struct cell_linked_method *), method_order);
	return 0;
}

int linked_new(struct runtime *rt, const struct cell_linked *const *begin,
	       const struct cell_linked *const *end, struct cell_error *err)
{
	struct linked *linked = calloc(1, sizeof *linked);
	int r;

	if (!linked)
		return cell_fail(err, -ENOMEM, "linked services");
	cell_arena_init(&linked->arena, 0);
	linked->begin = begin;
	linked->n = begin ? (size_t)(end - begin) : 0;
	r = find(linked, err);
	if (r < 0) {
		cell_arena_deinit(&linked->arena);
		free(linked);
		return r;
	}
	rt->linked = linked;
	return 0;
}

void linked_free(struct runtime *rt)
{
	cell_arena_deinit(&rt->linked->arena);
	free(rt->linked);
	rt->linked = NULL;
}

/* --- starting --------------------------------------------------------------------------- */

/* "cell.bank.v1.Bank" of "cell.bank.v1.Bank/Deposit", the same for all its methods. */
static int name_service(struct linked *linked, struct linked_service *service,
			struct cell_error *err)
{
	const char *first = service->methods[0]->method.full_name;
	const char *slash = strchr(first, '/');
	size_t len = slash ? (size_t)(slash - first) : 0;

	for (size_t i = 1; i < service->n_methods; i++)
		if (strncmp(service->methods[i]->method.full_name, first, len + 1) != 0)
			return cell_fail(err, CELL_ALREADY_EXISTS,
					 "service '%s' has methods %s and %s, of two full names",
					 service->name, first,
					 service->methods[i]->method.full_name);
	service->service.name = cell_arena_strndup(&linked->arena, first, len);
	return service->service.name ? 0 : cell_fail(err, -ENOMEM, "service '%s'", service->name);
}

static int mark_order(const void *a, const void *b)
{
	const struct cell_linked_mark *x = *(const struct cell_linked_mark *const *)a;
	const struct cell_linked_mark *y = *(const struct cell_linked_mark *const *)b;

	return strcmp(x->service, y->service) ?: strcmp(x->name, y->name)
	       ?: strcmp(x->field, y->field) ?: (int)x->option_len - (int)y->option_len
	       ?: memcmp(x->option, y->option, x->option_len);
}

/*
 * The marks that may concern SERVICE. Each file that includes a message has its marks, so
 * they are sorted, and taken once.
 */
static int marks_find(struct linked *linked, const struct linked_service *service,
		      struct fileset_service *to, struct cell_error *err)
{
	const struct cell_linked_mark **marks =
		cell_arena_calloc(&linked->arena, linked->n,
				  sizeof(struct cell_linked_mark *));
	size_t n = 0, n_serving = 0;

	if (!marks)
		return cell_fail(err, -ENOMEM, "service '%s'", service->name);
	for (size_t i = 0; i < linked->n_services; i++)
		n_serving += linked->services[i].n_methods > 0;
	for (size_t i = 0; i < linked->n; i++) {
		const struct cell_linked_mark *mark;

		if (linked->begin[i]->kind != CELL_LINKED_MARK)
			continue;
		mark = cell_container_of(linked->begin[i], const struct cell_linked_mark,
					 linked);
		if (!*mark->service && !*mark->name && n_serving > 1)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"an attribute at file scope may mean any of %zu services; "
				"put cell::service(\"%s\") into the same brackets",
				n_serving, service->name);
		if (!*mark->service || strcmp(mark->service, service->name) == 0)
			marks[n++] = mark;
	}
	qsort(marks, n, sizeof(struct cell_linked_mark *), mark_order);
	for (size_t i = 0; i < n; i++)
		if (i == 0 || mark_order(&marks[i], &marks[to->n_marks - 1]) != 0)
			marks[to->n_marks++] = marks[i];
	to->marks = marks;
	return 0;
}

static int describe(struct linked *linked, struct linked_service *service, struct cell_error *err)
{
	struct fileset_service described = {
		.full_name = service->service.name,
		.doc = service->doc,
		.methods = service->methods,
		.n_methods = service->n_methods,
		.served = ops_service.schema,
		.served_len = ops_service.schema_len,
	};
	const struct part ops = descriptor_of(ops_service.schema, ops_service.schema_len);
	struct part common = { 0 };
	int r = marks_find(linked, service, &described, err);

	if (r < 0)
		return r;
	/* One text for a file of one name: whoever reads the schema meets both. */
	(void)descriptor_named(ops, DESCRIPTOR_SET_FILE, "common.proto", &common);
	return fileset_build(&described, common.at, part_len(&common), &linked->arena,
			     &service->service.schema, &service->service.schema_len, err);
}

static int start_service(struct runtime *rt, struct linked *linked,
			 struct linked_service *service, struct cell_error *err)
{
	struct cell_arena *arena = &linked->arena;
	struct cell_method *methods;
	cell_invoke_fn **invoke;
	int r;

	if (service->n_methods == 0)
		return 0;
	r = name_service(linked, service, err);
	if (r == 0)
		r = describe(linked, service, err);
	if (r < 0)
		return r;
	methods = cell_arena_calloc(arena, service->n_methods, sizeof *methods);
	invoke = cell_arena_calloc(arena, service->n_methods, sizeof *invoke);
	if (!methods || !invoke)
		return cell_fail(err, -ENOMEM, "service '%s'", service->name);
	for (size_t i = 0; i < service->n_methods; i++) {
		methods[i] = service->methods[i]->method;
		invoke[i] = service->methods[i]->invoke;
	}
	service->service.methods = methods;
	service->service.invoke = invoke;
	service->service.n_methods = service->n_methods;
	r = server_register(rt, &service->service, NULL, service->state, false, err);
	if (r == 0 && service->kept)
		r = kept_methods(rt, service, arena, err);
	return r;
}

/* Whether all that lasts can be had, before anybody is told that we are ready. */
static int load_kept(struct linked *linked, struct cell_call *call)
{
	int r = 0;

	for (size_t i = 0; i < linked->n_services && r == 0; i++)
		if (linked->services[i].kept && !kept_load)
			r = call_refuse(call, CELL_FAILED_PRECONDITION,
					"compile the linked service '%s' again, or link "
					"with -u cell_serve_records",
					linked->services[i].name);
		else if (linked->services[i].kept)
			r = kept_load(call, &linked->services[i], &linked->arena);
	return r;
}

static int run_hooks(struct linked *linked, struct cell_call *call, uint32_t kind)
{
	int first = 0;

	for (size_t i = 0; i < linked->n; i++) {
		const struct cell_linked_hook *hook;
		struct linked_service *service;
		int r;

		if (linked->begin[i]->kind != kind)
			continue;
		hook = cell_container_of(linked->begin[i], const struct cell_linked_hook, linked);
		service = linked_find(linked, hook->service);
		r = service && service->kept
			    ? kept_hook(call, service, hook)
			    : hook->run(call, service ? service->state : NULL);
		if (r > 0) {
			cell_log(CELL_LOG_ERR, "server", "positive_result", "function=%s result=%d",
				 hook->name, r);
			r = call_refuse(call, CELL_INTERNAL, "%s returned %d", hook->name, r);
		} else if (r < 0) {
			r = cell_wrap(cell_error_slot(call), r, "%s", hook->name);
		}
		if (r < 0 && kind != CELL_LINKED_STOP)
			return r;
		first = first ? first : r; /* stopping goes on */
	}
	return first;
}

static int migrations_run(const struct linked *linked, struct cell_call *call)
{
	for (size_t i = 0; i < linked->n; i++) {
		const struct cell_linked_migration *migration =
			(const void *)linked->begin[i];

		if (linked->begin[i]->kind == CELL_LINKED_MIGRATION)
			return migration->run_all(call, linked->begin,
						  linked->begin + linked->n);
	}
	return 0;
}

int linked_start(struct runtime *rt, struct cell_call *call)
{
	struct linked *linked = rt->linked;
	struct cell_error *err = &call->root->error;
	int r = 0;

	if (linked->failure.code)
		*err = linked->failure;
	if (linked->state != LINKED_FOUND)
		return linked->failure.code;
	linked->state = LINKED_STARTED;
	cell_crash_watch(rt);
	for (size_t i = 0; i < linked->n_services && r == 0; i++) {
		struct linked_service *service = &linked->services[i];

		if (!service->state_size || (service->kept && !service->is_partly_kept))
			continue;
		service->state = cell_arena_calloc(&linked->arena, 1, service->state_size);
		if (!service->state)
			r = cell_fail(err, -ENOMEM, "%s: a state of %zu bytes", service->name,
				      service->state_size);
	}
	if (r == 0 && !describe_is_wanted())
		r = migrations_run(linked, call) ?: load_kept(linked, call);
	if (r == 0 && !describe_is_wanted())
		r = run_hooks(linked, call, CELL_LINKED_START);
	for (size_t i = 0; i < linked->n_services && r == 0; i++)
		r = start_service(rt, linked, &linked->services[i], err);
	if (r < 0) {
		linked->failure = *err;
		linked->failure.code = r;
		linked->state = LINKED_STOPPED;
	}
	return r;
}

void linked_check_health(struct runtime *rt, struct cell_call *call)
{
	struct cell_error *found = &rt->linked->unwell;
	int r = rt->linked->state == LINKED_STARTED && !rt->is_draining
			? run_hooks(rt->linked, call, CELL_LINKED_HEALTH)
			: 0;

	/* A reason that the program gave to cell_set_health() is the program's to take back.
	 */
	if (rt->health[0] && strcmp(rt->health, found->text) != 0)
		return;
	*found = r < 0 ? *cell_error(call) : (struct cell_error){ .code = 0 };
	cell_set_health(call, found->text);
}

int linked_stop(struct runtime *rt, struct cell_call *call)
{
	if (rt->linked->state != LINKED_STARTED)
		return 0;
	rt->linked->state = LINKED_STOPPED;
	return run_hooks(rt->linked, call, CELL_LINKED_STOP);
}
