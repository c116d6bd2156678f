/* Reads a version's declarations for its release, and compares them with the last ones. */
#include "cmd_check.h"

#include "blob.cell.h"
#include "stream.cell.h"

#include <cell/internal/out.h>
#include <cell/internal/release.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/grant.h>
#include <sodium.h>

/* ---- reading ---- */

int declaration_decode(struct cell_arena *arena, const struct ops_declaration *item,
		       const struct cell_message_type *type, void *ret_message,
		       struct cell_error *err)
{
	return type->decode(ret_message, item->body, item->n_body, 0, arena, err);
}

bool declares_topic(const struct ops_declaration *item)
{
	return strcmp(item->cell, STREAM_CELL) == 0 && starts_with(item->name, "topic ");
}

static bool has_body(const struct ops_declarations *all, const uint8_t *body, size_t len)
{
	for (size_t i = 0; i < all->n_items; i++)
		if (all->items[i].n_body == len && memcmp(all->items[i].body, body, len) == 0)
			return true;
	return false;
}

/* TEXT is a string of ELF_SECTION_TABLES. Only linked services list their tables as items. */
static int table_add(struct command *command, const char *text, struct ops_declarations *all)
{
	struct cell_call *call = command_call(command);
	const size_t ns_len = strcspn(text, " ");
	const char *hex = text + ns_len + (text[ns_len] != '\0');
	uint8_t *body = command_alloc(command, strlen(hex) / 2 + 1);
	struct ops_declaration item = { .body = body };
	const struct facts *engine;
	struct table_table table;

	if (sodium_hex2bin(body, strlen(hex) / 2, hex, strlen(hex), NULL, &item.n_body,
			   NULL) < 0 ||
	    declaration_decode(cell_arena(call), &item, &table_table_type, &table, NULL) < 0)
		return cell_refuse(call, CELL_DATA_LOSS, "the program has a damaged table");
	if (has_body(all, body, item.n_body))
		return 0;
	item.ns = cell_arena_strndup(cell_arena(call), text, ns_len);
	item.name = cell_arena_printf(cell_arena(call), "table %s", table.name);
	if (!item.ns || !item.name)
		return no_memory(cell_error_slot(call), "a table");
	engine = table_engine_of_namespace(item.ns);
	item.cell = engine ? engine->name : item.ns;
	return cell_append(call, all->n_items, all->items, item);
}

/* Nodes trust a release. So it must not declare what a start of the program could not. */
static int rights_check(const struct program *program, const struct version *version,
			const struct ops_declarations *all, struct cell_error *why)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *text = version->bundle.manifest_text;
	struct cell_channels channels;
	int err = cell_manifest_parse(&manifest, text, strlen(text), program->manifest, why);

	if (err)
		return err;
	channels = cell_manifest_uses(manifest, STREAM_CELL, false);
	if (schema_has_marks_of(all->schema, STREAM_CELL) &&
	    !cell_channels_has(&channels, CELL_CHANNEL_APP))
		return cell_fail(why, CELL_PERMISSION_DENIED,
				 "its manifest lacks \"stream = app\" under [uses]");
	for (size_t i = 0; i < all->n_items; i++) {
		channels = cell_manifest_uses(manifest, all->items[i].cell, false);
		if (!cell_channels_has(&channels, CELL_CHANNEL_MACRO))
			return cell_fail(
				why, CELL_PERMISSION_DENIED,
				"its manifest lacks \"%.63s = app macro\" under [uses]",
				all->items[i].cell);
	}
	return 0;
}

int declarations_read(struct command *command, const struct version *version,
		      const struct ops_declarations **ret_declarations,
		      struct cell_error *why)
{
	struct ops_declarations *all = command_alloc(command, sizeof *all);
	struct ops_schema_report *schema = command_alloc(command, sizeof *schema);
	struct cell_call *call = command_call(command);
	struct ops_description description;
	struct program program;
	int err = program_read(command, &version->bundle, &program);

	if (err)
		return cell_fail(why, err, "its program cannot be read");
	err = program_describe(command, &program, schema, why);
	if (!err)
		err = program_list(command, &program, &description, why);
	if (err)
		return err;
	if (!description.lists_items)
		return cell_fail(why, CELL_UNIMPLEMENTED, "an earlier release has built it");
	if (schema_has_marks(schema))
		all->schema = schema;
	if (version->site.n_hosts && schema_has_marks_of(schema, HTTP_CELL))
		all->site = memcpy(command_alloc(command, sizeof version->site),
				   &version->site, sizeof version->site);
	for (size_t i = 0; !err && i < description.n_items; i++)
		err = cell_append(call, all->n_items, all->items, description.items[i]);
	if (!err && rights_check(&program, version, all, why))
		return why->code;
	for (size_t i = 0; !err && program.tables[i]; i++)
		err = table_add(command, program.tables[i], all);
	if (!err)
		err = signals_declare(command, &program, all);
	if (err)
		return cell_fail(why, err, "%s", cell_error(call)->text);
	if (message_encode(cell_arena(call), &ops_declarations_type, all).len >
	    DECLARATIONS_MAX_BYTES)
		return cell_fail(why, CELL_OUT_OF_RANGE, "it declares more than %zu KiB",
				 DECLARATIONS_MAX_BYTES >> 10);
	*ret_declarations = all;
	return 0;
}

const struct ops_declarations *declarations_in(struct command *command,
					       const struct deploy_release *release,
					       const char *bundle)
{
	const struct deploy_allowed *allowed;
	struct deploy_grant grant;

	if (deployment_grant(release, cell_arena(command_call(command)), &grant,
			     &(struct cell_error){ 0 }))
		return NULL;
	allowed = deployment_allowed(&grant, bundle);
	return allowed ? allowed->declarations : NULL;
}

const struct ops_declarations *declarations_of(struct command *command,
					       const struct deploy_deployment *deployment,
					       const struct deploy_revision *revision)
{
	if (!revision)
		return NULL;
	return declarations_in(command, deployment->release, revision->bundle);
}

/* ---- comparing ---- */

/* The first item of ALL that has the name of ITEM; or NULL. */
static const struct ops_declaration *item_find(const struct ops_declarations *all,
					       const struct ops_declaration *item)
{
	for (size_t i = 0; i < all->n_items; i++)
		if (strcmp(all->items[i].cell, item->cell) == 0 &&
		    strcmp(all->items[i].name, item->name) == 0)
			return &all->items[i];
	return NULL;
}

/* The settings that ALL gives the topic ITEM; or NULL. stream::publish gives none. */
static const struct stream_settings *settings_find(struct cell_arena *arena,
						   const struct ops_declarations *all,
						   const struct ops_declaration *item)
{
	struct stream_topic topic;

	if (!declares_topic(item))
		return NULL;
	for (const struct ops_declaration *it = all->items; it < all->items + all->n_items;
	     it++)
		if (declares_topic(it) && strcmp(it->name, item->name) == 0 &&
		    declaration_decode(arena, it, &stream_topic_type, &topic, NULL) == 0 &&
		    topic.settings)
			return topic.settings;
	return NULL;
}

void declarations_name_losses(struct command *command, const struct ops_declarations *before,
			      const struct ops_declarations *after)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	char texts[2][OUT_NUMBER_SIZE];

	for (size_t i = 0; i < after->n_items; i++) {
		const struct ops_declaration *item = &after->items[i];
		const struct stream_settings *was = settings_find(arena, before, item);
		const struct stream_settings *is = settings_find(arena, after, item);

		if (!was || !is || item_find(after, item) != item || !is->retention_ms ||
		    (was->retention_ms && was->retention_ms <= is->retention_ms))
			continue;
		warn_always(command,
			    "the retention of %s falls from %s to %s; older messages "
			    "are deleted once the rollout has passed",
			    item->name,
			    was->retention_ms
				    ? out_duration(texts[0], was->retention_ms * 1000000)
				    : "forever",
			    out_duration(texts[1], is->retention_ms * 1000000));
	}
}

static void right_put(struct strbuf *more, const char *cell, const char *verb,
		      const char *what)
{
	strbuf_put(more, "%s%s may %s %s", more->len ? "; " : "", cell, verb, what);
}

/* An empty list admits every cell. */
static void cells_compare(struct strbuf *more, const char *const *was, size_t n_was,
			  const char *const *is, size_t n_is, const char *verb,
			  const char *what)
{
	if (n_was && !n_is)
		right_put(more, "every cell", verb, what);
	for (size_t i = 0; n_was && i < n_is; i++)
		if (!strings_have(was, n_was, is[i]))
			right_put(more, is[i], verb, what);
}

/* Grants to shipped cells do not count: attributes such as search::index add them. */
static void table_compare(struct strbuf *more, const struct ops_declaration *before,
			  const struct ops_declaration *after)
{
	struct table_table was, is;

	if (!before || !starts_with(after->name, "table ") ||
	    declaration_decode(more->arena, before, &table_table_type, &was, NULL) ||
	    declaration_decode(more->arena, after, &table_table_type, &is, NULL))
		return;
	for (size_t i = 0; i < is.n_dropped; i++) {
		const char *cell;
		const enum grant grant = grant_parse(is.dropped[i], &cell);

		if (grant && grant > grant_of(&was, cell) && !facts_shipped(cell))
			right_put(more, cell, grant == GRANT_WRITE ? "write" : "read",
				  after->name);
	}
}

static void bucket_compare(struct strbuf *more, const struct ops_declaration *before,
			   const struct ops_declaration *after)
{
	struct blob_bucket was, is;

	if (!before || !declares_bucket(after) ||
	    declaration_decode(more->arena, before, &blob_bucket_type, &was, NULL) ||
	    declaration_decode(more->arena, after, &blob_bucket_type, &is, NULL))
		return;
	for (size_t i = 0; i < is.n_writers; i++)
		if (!strings_have(was.writers, was.n_writers, is.writers[i]))
			right_put(more, is.writers[i], "write", after->name);
	for (size_t i = 0; i < is.n_readers; i++)
		if (!strings_have(was.readers, was.n_readers, is.readers[i]) &&
		    !strings_have(was.writers, was.n_writers, is.readers[i]))
			right_put(more, is.readers[i], "read", after->name);
}

void declarations_list_grants(const struct ops_declarations *before,
			      const struct ops_declarations *after, struct strbuf *more)
{
	for (size_t i = 0; i < after->n_items; i++) {
		const struct ops_declaration *item = &after->items[i];
		const struct stream_settings *was = settings_find(more->arena, before, item);
		const struct stream_settings *is = settings_find(more->arena, after, item);

		if (item_find(after, item) != item)
			continue;
		table_compare(more, item_find(before, item), item);
		bucket_compare(more, item_find(before, item), item);
		if (!was || !is)
			continue;
		cells_compare(more, was->writers, was->n_writers, is->writers, is->n_writers,
			      "write", item->name);
		cells_compare(more, was->readers, was->n_readers, is->readers, is->n_readers,
			      "read", item->name);
	}
}
