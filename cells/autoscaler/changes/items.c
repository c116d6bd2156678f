#include "items.h"

#include "jobs_marks.cell.h"
#include "stream.cell.h"
#include "stream_marks.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/inventory.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/release.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/former.h>

#define SNAKE_SIZE 128

/* ---- names ---- */

int item_kind_len(const char *item)
{
	return (int)strcspn(item, " ");
}

const char *item_path(const char *item)
{
	const char *blank = strchr(item, ' ');

	return blank ? blank + 1 : "";
}

const char *item_base(const char *item)
{
	const char *slash = strchr(item, '/');

	return slash ? slash + 1 : item_path(item);
}

bool item_is(const char *item, const char *kind)
{
	return item_name(item, kind) != NULL;
}

bool item_same_kind(const char *a, const char *b)
{
	return strncmp(a, b, (size_t)item_kind_len(a) + 1) == 0;
}

bool item_same_scope(const char *a, const char *b)
{
	const ptrdiff_t len = item_base(a) - a;

	return len == item_base(b) - b && strncmp(a, b, (size_t)len) == 0;
}

bool item_matches(const char *item, const char *pattern)
{
	if (strcmp(item, pattern) == 0)
		return true;
	return item_same_kind(item, pattern) &&
	       strcmp(item_base(item), item_path(pattern)) == 0;
}

/* ---- the list ---- */

__attribute__((format(printf, 2, 3))) static const char *text_make(struct items *items,
								   const char *format, ...)
{
	const char *text;
	va_list args;

	va_start(args, format);
	text = cell_arena_vprintf(items->arena, format, args);
	va_end(args);
	items->failed |= !text;
	return text ? text : "";
}

static void string_push(struct items *items, const char ***list, size_t *n, const char *text)
{
	const char **slot = array_push(items->arena, *list, *n);

	if (slot)
		*slot = text;
	items->failed |= !slot;
}

struct item *items_add(struct items *items, const char *name, const char *cell,
		       const char *keeper)
{
	struct item *item = array_push(items->arena, items->at, items->n);

	if (item)
		*item = (struct item){ .name = name, .cell = cell, .keeper = keeper };
	items->failed |= !item;
	return item;
}

const struct item *items_find(const struct items *items, const char *name)
{
	for (size_t i = 0; i < items->n; i++)
		if (strcmp(items->at[i].name, name) == 0)
			return &items->at[i];
	return NULL;
}

static void member_add(struct items *items, struct item *item, const char *member)
{
	if (item)
		string_push(items, &item->shape, &item->n_shape, member);
}

/* ---- declarations ---- */

static int table_read(struct items *items, const char *cell,
		      const struct ops_declaration *declared, struct cell_error *err)
{
	struct table_table table;
	struct item *item;
	int r = table_table_type.decode(&table, declared->body, declared->n_body, 0,
					items->arena, err);

	if (r < 0)
		return r;
	item = items_add(items, text_make(items, "table %s/%s", table.store, table.name),
			 cell, declared->cell);
	if (item) {
		item->table = arena_copy(items->arena, &table, sizeof table);
		items->failed |= !item->table;
	}
	if (item && *former_name(&table))
		item->former =
			text_make(items, "table %s/%s", table.store, former_name(&table));
	if (item && *former_path(&table))
		item->former = text_make(items, "table %s", former_path(&table));
	for (size_t i = 0; i < table.n_columns; i++)
		member_add(items, item,
			   text_make(items, "%s:%d", table.columns[i].name,
				     (int)table.columns[i].type));
	return 0;
}

static int topic_read(struct items *items, const char *cell,
		      const struct ops_declaration *declared, struct cell_error *err)
{
	struct stream_topic topic;
	struct item *item;
	int r = stream_topic_type.decode(&topic, declared->body, declared->n_body, 0,
					 items->arena, err);

	if (r < 0)
		return r;
	item = items_add(items, declared->name, cell, STREAM_CELL);
	for (size_t i = 0; i < topic.n_fields; i++)
		member_add(items, item,
			   text_make(items, "%s:%s", topic.fields[i].path,
				     topic.fields[i].kind));
	return 0;
}

static int declaration_read(struct items *items, const char *cell,
			    const struct ops_declaration *declared, struct cell_error *err)
{
	const bool is_signal =
		strcmp(declared->cell, JOBS_CELL) == 0 && item_is(declared->name, "signal");

	if (table_engine_of_cell(declared->cell) && item_is(declared->name, "table"))
		return table_read(items, cell, declared, err);
	if (strcmp(declared->cell, STREAM_CELL) == 0 && item_is(declared->name, "topic"))
		return topic_read(items, cell, declared, err);
	if (declares_bucket(declared) ||
	    (is_signal && strcmp(declared->name, "signal *") != 0))
		(void)items_add(items,
				text_make(items, "%.*s %s/%s", item_kind_len(declared->name),
					  declared->name, cell, item_path(declared->name)),
				cell, declared->cell);
	return 0;
}

bool declares_for_jobs(const struct ops_declarations *declared, const char *name)
{
	for (size_t i = 0; i < declared->n_items; i++)
		if (strcmp(declared->items[i].cell, JOBS_CELL) == 0 &&
		    strcmp(declared->items[i].name, name) == 0)
			return true;
	return false;
}

/* ---- the marks of methods ---- */

static void request_add(struct items *items, struct item *item,
			const struct schema_method *method)
{
	const struct schema_message *request = method->in;

	for (size_t i = 0; i < request->n_fields; i++)
		member_add(items, item,
			   text_make(items, "%s:%s", request->fields[i].name,
				     schema_type_name(&request->fields[i])));
}

/* A schedule is no item: its runs do not wait for a version. */
static int job_read(struct items *items, const char *cell, const struct schema_method *method,
		    bool *has_workflow, struct cell_error *err)
{
	struct jobs_job job;
	int r = schema_mark(&method->options, MARK_JOBS_FIRST, &jobs_job_type, &job,
			    items->arena, err);
	const char *name;
	struct item *item;

	if (r <= 0)
		return r;
	name = text_make(items, "job %s/%s", cell, *job.name ? job.name : method->name);
	if (*job.cron || job.every_ms) {
		string_push(items, &items->schedules, &items->n_schedules, name);
		return 0;
	}
	*has_workflow |= job.workflow;
	item = items_add(items, name, cell, JOBS_CELL);
	request_add(items, item, method);
	if (!item)
		return 0;
	item->job = arena_copy(items->arena, &job, sizeof job);
	items->failed |= !item->job;
	return 0;
}

static int group_read(struct items *items, const char *cell,
		      const struct schema_method *method, struct cell_error *err)
{
	struct stream_subscription mark;
	char snake[SNAKE_SIZE];
	int r = schema_mark(&method->options, MARK_STREAM_FIRST, &stream_subscription_type,
			    &mark, items->arena, err);
	struct item *group;
	const char *topic;

	if (r <= 0)
		return r;
	topic = text_make(items, "topic %s", mark.topic);
	if (!items_find(items, topic)) {
		struct item *read = items_add(items, topic, cell, STREAM_CELL);

		if (read)
			read->is_only_read = true;
		request_add(items, read, method);
	}
	/* A broadcast has no position. */
	if (mark.broadcast)
		return 0;
	if (!*mark.group)
		mark.group = text_make(items, "%s-%s", cell,
				       schema_snake(snake, sizeof snake, method->name));
	group = items_add(items, text_make(items, "group %s/%s", mark.topic, mark.group),
			  cell, STREAM_CELL);
	if (group)
		group->method = text_make(items, "%s", method->full_name);
	return 0;
}

static int service_read(struct items *items, const char *cell,
			const struct schema_service *service, bool *has_workflow,
			struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; r == 0 && service->is_served && i < service->n_methods; i++)
		r = job_read(items, cell, &service->methods[i], has_workflow, err)
			    ?: group_read(items, cell, &service->methods[i], err);
	return r;
}

static int schema_read(struct items *items, const char *cell,
		       const struct ops_schema_report *report, bool *has_workflow,
		       struct cell_error *err)
{
	struct schema *schema;
	int r = schema_parse(&schema, report->file_descriptor_set,
			     report->n_file_descriptor_set, report->services,
			     report->n_services, err);

	if (r < 0)
		return r;
	for (size_t f = 0; f < schema->n_files; f++)
		for (size_t s = 0; r == 0 && s < schema->files[f].n_services; s++)
			r = service_read(items, cell, &schema->files[f].services[s],
					 has_workflow, err);
	schema_release(schema);
	return r;
}

int items_read(struct items *items, const char *cell, const struct ops_declarations *declared,
	       struct cell_error *err)
{
	bool has_workflow = false;
	int r = 0;

	(void)items_add(items, text_make(items, "cell %s", cell), cell, "");
	if (!declared)
		string_push(items, &items->untold_cells, &items->n_untold_cells, cell);
	for (size_t i = 0; r == 0 && declared && i < declared->n_items; i++)
		r = declaration_read(items, cell, &declared->items[i], err);
	if (r == 0 && declared && declared->schema)
		r = schema_read(items, cell, declared->schema, &has_workflow, err);
	if (r < 0)
		return cell_wrap(err, r, "the declarations of %s", cell);
	if (has_workflow && !declares_for_jobs(declared, "signals"))
		string_push(items, &items->untold_signals, &items->n_untold_signals, cell);
	return items->failed ? no_memory(err, "the declarations of %s", cell) : 0;
}
