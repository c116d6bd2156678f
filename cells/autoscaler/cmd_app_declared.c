/* Lists for people what a version declares: tables, topics, groups, jobs and routes. */
#include "cmd_app.h"
#include "cmd_check.h"

#include "auth_marks.cell.h"
#include "graphql_marks.cell.h"
#include "http_marks.cell.h"
#include "jobs_marks.cell.h"
#include "ops_release.cell.h"
#include "stream.cell.h"
#include "stream_marks.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/deliver.h>
#include <cell/internal/fnv.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <ctype.h>
#include <google/api/http.cell.h>

#define NS_IN_MS UINT64_C(1000000)

struct lister {
	struct command *command;
	struct cell_arena *arena;
	struct declared_list list;
	const char *method; /* whose marks it reads; or NULL */
};

struct declared *declared_find(const struct declared_list *list, const char *name)
{
	for (size_t i = 0; i < list->n; i++)
		if (strcmp(list->items[i].name, name) == 0)
			return &list->items[i];
	return NULL;
}

/* A topic may be declared twice: with its settings, and by a function that publishes. */
static void declared_add(struct lister *lister, const char *name, const char *detail,
			 struct cell_bytes body)
{
	struct declared *item = declared_find(&lister->list, name);

	if (!item) {
		item = array_push(lister->arena, lister->list.items, lister->list.n);
		if (!item)
			exit(command_end(lister->command,
					 no_memory(&lister->command->error, "a list")));
		*item = (struct declared){ .name = name, .detail = "", .method = lister->method };
	}
	if (*detail)
		item->detail = command_text(lister->command, "%s", detail);
	item->digest += fnv64(FNV64_BASIS, body.at, body.len);
}

static const char *duration_text(struct lister *lister, const char *lead, uint64_t ms)
{
	char text[OUT_NUMBER_SIZE];

	return command_text(lister->command, "%s %s", lead,
			    out_duration(text, ms * NS_IN_MS));
}

static const char *retention_text(struct lister *lister, uint64_t ms)
{
	return ms ? duration_text(lister, "kept", ms) : "kept forever";
}

static void item_add(struct lister *lister, const struct ops_declaration *item)
{
	const struct cell_bytes body = { .at = item->body, .len = item->n_body };
	const struct facts *engine = table_engine_of_cell(item->cell);
	const char *detail = "";
	struct stream_topic topic;

	/* group_add() lists the groups, from the schema. */
	if (starts_with(item->name, "group ") || strcmp(item->name, "signals") == 0)
		return;
	if (engine && engine != table_engine_default() && starts_with(item->name, "table "))
		detail = command_text(lister->command, "in %s", table_engine_title(engine));
	if (declares_topic(item) &&
	    declaration_decode(lister->arena, item, &stream_topic_type, &topic, NULL) == 0 &&
	    topic.settings)
		detail = retention_text(lister, topic.settings->retention_ms);
	declared_add(lister, item->name, detail, body);
}

static void site_add(struct lister *lister, const struct ops_site *site)
{
	const struct cell_bytes root = { .at = (const uint8_t *)site->acme_root,
					 .len = strlen(site->acme_root) };
	const char *detail = "";

	if (*site->acme)
		detail = command_text(lister->command, "acme %s%s", site->acme,
				      root.len ? ", with its own root" : "");
	for (size_t i = 0; i < site->n_hosts; i++)
		declared_add(lister, command_text(lister->command, "host %s", site->hosts[i]),
			     detail, root);
}

/* ---- the marks of methods ---- */

static bool mark_read(struct lister *lister, const struct schema_options *options,
		      uint32_t number, const struct cell_message_type *type, void *ret_mark)
{
	return schema_mark(options, number, type, ret_mark, lister->arena, NULL) > 0;
}

static void job_add(struct lister *lister, const struct schema_method *method)
{
	const char *detail;
	struct jobs_job job;

	if (!mark_read(lister, &method->options, MARK_JOBS_FIRST, &jobs_job_type, &job))
		return;
	lister->list.has_workflow |= job.workflow;
	if (*job.cron)
		detail = command_text(lister->command, "cron %s%s%s", job.cron,
				      *job.zone ? " in " : "", job.zone);
	else if (job.every_ms)
		detail = duration_text(lister, "every", (uint64_t)job.every_ms);
	else
		detail = job.workflow ? "workflow" : "task";
	declared_add(lister,
		     command_text(lister->command, "job %s",
				  *job.name ? job.name : method->name),
		     detail, message_encode(lister->arena, &jobs_job_type, &job));
}

static void group_add(struct lister *lister, const struct schema_method *method)
{
	struct stream_subscription of;

	if (mark_read(lister, &method->options, MARK_STREAM_FIRST, &stream_subscription_type,
		      &of))
		declared_add(lister,
			     command_text(lister->command, "group %s/%s", of.topic,
					  *of.group ? of.group : method->name),
			     method->name,
			     message_encode(lister->arena, &stream_subscription_type, &of));
}

/* ---- routes: the same as the cell http makes of these marks ---- */

static void route_add(struct lister *lister, const char *verb, const char *path,
		      const char *detail, struct cell_bytes mark)
{
	declared_add(lister, command_text(lister->command, "route %s %s", verb, path), detail,
		     mark);
}

/* Returns false if ROUTE has no path. */
static bool rest_add(struct lister *lister, const struct schema_method *method,
		     const struct http_route *route)
{
	const char *const paths[][2] = { { "GET", route->get },
					 { "PUT", route->put },
					 { "POST", route->post },
					 { "DELETE", route->delete_ },
					 { "PATCH", route->patch } };
	struct http_style style;

	if (!mark_read(lister, &method->service->options, MARK_STYLE, &http_style_type,
		       &style))
		style.prefix = "";
	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
		if (!*paths[i][1])
			continue;
		route_add(lister, paths[i][0],
			  command_text(lister->command, "%s%s", style.prefix, paths[i][1]),
			  method->name,
			  message_encode(lister->arena, &http_route_type, route));
		return true;
	}
	return false;
}

/* ROUTE has what google.api.http cannot say. */
static void rule_add(struct lister *lister, const struct schema_method *method,
		     const struct api_http_rule *rule, struct http_route route)
{
	route.get = rule->has_get ? rule->get : "";
	route.put = rule->has_put ? rule->put : "";
	route.post = rule->has_post ? rule->post : "";
	route.delete_ = rule->has_delete ? rule->delete_ : "";
	route.patch = rule->has_patch ? rule->patch : "";
	route.body = rule->body;
	route.response_body = rule->response_body;
	(void)rest_add(lister, method, &route);
}

/* Whether the service of METHOD makes a route of its google.api.http. */
static bool service_admits(struct lister *lister, const struct schema_method *method)
{
	const struct schema_options *common = &method->service->options;
	struct http_access access;
	struct auth_guard guard;

	if (!mark_read(lister, common, MARK_SERVICE_ROUTES, &http_access_type, &access))
		return false;
	return access.public_ ||
	       mark_read(lister, &method->options, MARK_GUARD, &auth_guard_type, &guard) ||
	       mark_read(lister, common, MARK_SERVICE_GUARD, &auth_guard_type, &guard);
}

static void rests_add(struct lister *lister, const struct schema_method *method)
{
	struct api_http_rule rule;
	struct http_route route = { 0 };
	const bool has_mark =
		mark_read(lister, &method->options, MARK_ROUTE, &http_route_type, &route);

	for (size_t i = 0; i < route.n_also; i++)
		(void)rest_add(lister, method, &route.also[i]);
	if (has_mark && rest_add(lister, method, &route))
		return;
	if (!has_mark && !service_admits(lister, method))
		return;
	if (!mark_read(lister, &method->options, MARK_GOOGLE, &api_http_rule_type, &rule))
		return;
	rule_add(lister, method, &rule, route);
	for (size_t i = 0; i < rule.n_additional_bindings; i++)
		rule_add(lister, method, &rule.additional_bindings[i], route);
}

static void rpc_add(struct lister *lister, const struct schema_method *method)
{
	struct http_access access;

	if (mark_read(lister, &method->options, MARK_RPC, &http_access_type, &access) ||
	    mark_read(lister, &method->service->options, MARK_SERVICE_RPC, &http_access_type,
		      &access))
		route_add(lister, "RPC",
			  command_text(lister->command, "/%s", method->full_name),
			  method->name,
			  message_encode(lister->arena, &http_access_type, &access));
}

static void resolvers_add(struct lister *lister, const struct schema_method *method)
{
	for (uint32_t number = MARK_QUERY; number <= MARK_FIELD; number++) {
		const char *word = resolver_word(number);
		struct graphql_resolver mark;

		if (!mark_read(lister, &method->options, number, &graphql_resolver_type, &mark))
			continue;
		if (!*mark.of)
			mark.of = command_text(lister->command, "%c%s", toupper(*word), word + 1);
		if (!*mark.name)
			mark.name = command_text(lister->command, "%c%s", tolower(*method->name),
						 method->name + 1);
		route_add(lister, "GRAPHQL",
			  command_text(lister->command, "%s.%s", mark.of, mark.name), method->name,
			  message_encode(lister->arena, &graphql_resolver_type, &mark));
	}
}

static void folders_add(struct lister *lister, const struct schema_service *service)
{
	struct http_files files;

	if (!mark_read(lister, &service->options, MARK_FILES, &http_files_type, &files))
		return;
	for (size_t i = 0; i < files.n_folders; i++) {
		const struct http_folder *folder = &files.folders[i];

		route_add(lister, "FILES", folder->path, folder->dir,
			  message_encode(lister->arena, &http_folder_type, folder));
	}
}

/* ---- the list ---- */

static void service_add(struct lister *lister, const struct schema_service *service)
{
	if (!service->is_served)
		return;
	folders_add(lister, service);
	for (size_t i = 0; i < service->n_methods; i++) {
		lister->method =
			command_text(lister->command, "%s", service->methods[i].full_name);
		job_add(lister, &service->methods[i]);
		group_add(lister, &service->methods[i]);
		rests_add(lister, &service->methods[i]);
		rpc_add(lister, &service->methods[i]);
		resolvers_add(lister, &service->methods[i]);
	}
	lister->method = NULL;
}

static void schema_add(struct lister *lister, const struct ops_schema_report *report)
{
	struct schema *schema;

	if (schema_parse(&schema, report->file_descriptor_set, report->n_file_descriptor_set,
			 report->services, report->n_services, NULL) < 0)
		return;
	for (size_t f = 0; f < schema->n_files; f++)
		for (size_t s = 0; s < schema->files[f].n_services; s++)
			service_add(lister, &schema->files[f].services[s]);
	schema_release(schema);
}

static int by_name(const void *a, const void *b)
{
	const struct declared *left = a, *right = b;

	return strcmp(left->name, right->name);
}

struct declared_list declared_list(struct command *command,
				   const struct deploy_release *release, const char *bundle)
{
	struct lister lister = { .command = command,
				 .arena = cell_arena(command_call(command)) };
	const struct ops_declarations *all = declarations_in(command, release, bundle);

	if (!all)
		return lister.list;
	lister.list.is_known = true;
	if (all->site)
		site_add(&lister, all->site);
	if (all->schema)
		schema_add(&lister, all->schema);
	for (size_t i = 0; i < all->n_items; i++)
		item_add(&lister, &all->items[i]);
	if (lister.list.n)
		qsort(lister.list.items, lister.list.n, sizeof *lister.list.items, by_name);
	return lister.list;
}
