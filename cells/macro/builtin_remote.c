#include "builtin_part.h"
#include "discover.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/guess.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <string.h>

#include <core.cell.h>
#include <ops.cell.h>

/*
 * cell::remote: a typed client of a running cell. Its schema is asked when the attribute is
 * planned and when it is expanded, as the text is a function of it; the digest is a state, so
 * that a cell that changed makes its clients be expanded anew.
 */

/* A schema larger than this is a mistake, or meant to be one. */
#define SCHEMA_MAX (4u * 1024 * 1024)
#define DIGEST_SIZE 32
#define ASK_WITHIN_MS 1500u

struct client {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	const struct macro_value *value;
	const char *cell, *alias;
	const uint8_t *schema;
	size_t schema_len;
	bool expands;
};

static bool is_remembered(const struct builtin *self, const char *cell)
{
	for (size_t i = 0; i < self->n_cells; i++)
		if (strcmp(self->cells[i], cell) == 0)
			return true;
	return false;
}

static void remember(struct builtin *self, const char *cell)
{
	if (is_remembered(self, cell))
		return;
	/* A full list gives up its last entry, as builtin_query() needs the newest. */
	if (self->n_cells < sizeof self->cells / sizeof *self->cells)
		self->n_cells++;
	(void)snprintf(self->cells[self->n_cells - 1], sizeof *self->cells, "%s", cell);
}

void builtin_recall(struct builtin *self, const char *const *ids, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strncmp(ids[i], "schema ", 7) == 0 &&
		    strlen(ids[i] + 7) < sizeof *self->cells)
			remember(self, ids[i] + 7);
}

static bool is_lone_node(struct cell_call *call)
{
	struct core_list_request request = { .after_name = "" };
	struct core_node_status status;
	struct core_instance_page page;

	if (core_status(call, &status) < 0)
		return false;
	request.cell = status.gateway;
	return !*status.gateway ||
	       (core_list_instances(call, &request, &page) == 0 && !page.n_instances);
}

/* While a user's cell is away, a shipped one with `not-remote` must not answer for it. */
int schema_ask(struct cell_call *call, const char *cell, const uint8_t **ret, size_t *ret_len)
{
	struct cell_call *to = cell_to(cell_within_ms(call, ASK_WITHIN_MS), cell, 0);
	struct ops_schema_report report;
	const char *hidden = facts_get(facts_shipped(cell), "macros", "not-remote");
	const bool may_be_hidden = hidden && shipped_cell_has_name(call, cell);
	int r;

	if (may_be_hidden && is_lone_node(call))
		return CELL_NOT_FOUND;
	r = ops_schema(to, &report);
	if (r < 0)
		return r;
	if (may_be_hidden && strings_have(report.services, report.n_services, hidden))
		return CELL_NOT_FOUND;
	*ret = report.file_descriptor_set;
	*ret_len = report.n_file_descriptor_set;
	return 0;
}

static void digest_of(uint8_t *digest, const uint8_t *schema, size_t len)
{
	(void)crypto_generichash(digest, DIGEST_SIZE, schema, len, NULL, 0);
}

int builtin_states(struct cell_call *call, void *self, const struct macro_state **ret_states,
		   size_t *ret_n)
{
	const struct builtin *builtin = self;
	struct macro_state *states = NULL;
	size_t n = 0;

	if (builtin)
		states = cell_arena_calloc(cell_arena(call), builtin->n_cells, sizeof *states);
	for (size_t i = 0; states && i < builtin->n_cells; i++) {
		uint8_t *digest = cell_arena_alloc(cell_arena(call), DIGEST_SIZE);
		const uint8_t *schema;
		size_t len, at = n;

		/* Who does not run has no state: what depends on it is not known to be current. */
		if (!digest || schema_ask(call, builtin->cells[i], &schema, &len) < 0)
			continue;
		digest_of(digest, schema, len);
		for (; at && strcmp(states[at - 1].id + 7, builtin->cells[i]) > 0; at--)
			states[at] = states[at - 1];
		states[at] = (struct macro_state){
			.id = cell_arena_printf(cell_arena(call), "schema %s", builtin->cells[i]),
			.n_digest = DIGEST_SIZE, .digest = digest,
		};
		n++;
	}
	*ret_states = states;
	*ret_n = n;
	return 0;
}

int builtin_query(struct cell_call *call, void *self, const struct macro_query *query,
		  struct macro_query_result *ret_result)
{
	const char *cell = text_after(query->key, "schema ");

	ret_result->outcome = MACRO_QUERY_RESULT_OUTCOME_UNKNOWN;
	/* A provider learns only the schemas that some source has asked for. */
	if (cell && self && is_remembered(self, cell) &&
	    schema_ask(call, cell, &ret_result->value, &ret_result->n_value) == 0)
		ret_result->outcome = MACRO_QUERY_RESULT_OUTCOME_VALUE;
	return 0;
}

/* --- the text --------------------------------------------------------------------------- */

static void put_types(struct gen_text *out, const struct gen_file *file)
{
	for (size_t i = 0; i < file->n_messages; i++)
		gen_put(out, "%s;\n", gen_message_type(file->messages[i]));
	for (size_t i = 0; i < file->n_enums; i++)
		gen_emit_enum(out, file->enums[i]);
	for (size_t i = 0; i < file->n_messages; i++)
		gen_emit_struct(out, file->messages[i]);
}

static void put_codecs(struct gen_text *out, const struct gen_model *model,
		       const struct gen_file *file)
{
	const char *prefix;

	if (!file->n_messages)
		return;
	prefix = gen_printf("%s_file_", gen_message_own(file->messages[0]));
	gen_emit_schema(out, model, file, prefix);
	for (size_t i = 0; i < file->n_messages; i++) {
		struct gen_message *m = file->messages[i];

		m->linkage = m->is_entry ? "static " : "__attribute__((weak)) ";
		gen_emit_bound(out, m);
		gen_emit_encode(out, m);
		gen_emit_init(out, m);
		gen_emit_merge(out, m);
		if (!m->is_entry)
			gen_emit_type(out, m,
				      gen_printf("\t.schema = &%sdescribed,\n%s", prefix,
						 gen_emit_shape(out, m)));
	}
}

static int refuse_model(struct client *c, const struct gen_model *model)
{
	const char *text = gen_printf("%.*s", (int)strcspn(model->errors.bytes, "\n"),
				      model->errors.bytes);

	(void)cell_macro_refuse(c->work, c->mine, c->value, "the schema of cell '%s': %s", c->cell,
				text);
	return CELL_INVALID_ARGUMENT;
}

static int nothing_offered(struct client *c)
{
	return cell_macro_refuse(c->work, c->mine, c->value, "cell '%s' offers no methods", c->cell);
}

static int headers_plan(struct client *c, const struct gen_model *model)
{
	for (size_t i = 0; i < model->n_files; i++)
		if (gen_file_is_steered(&model->files[i]))
			return cell_plan_header(c->work, "<cell/steer.h>");
	return 0;
}

static int emit(struct client *c, const struct gen_model *model)
{
	struct gen_text types = { .len = 0 }, stubs = { .len = 0 }, once = { .len = 0 };
	bool any = false;
	int r;

	for (size_t i = 0; i < model->n_files; i++)
		any |= gen_file_is_offered(&model->files[i]);
	if (!any)
		return nothing_offered(c);
	for (size_t i = 0; i < model->n_files; i++) {
		const struct gen_file *file = &model->files[i];

		if (!file->is_needed)
			continue;
		put_types(&types, file);
		for (size_t j = 0; j < file->n_messages; j++)
			if (!file->messages[j]->is_entry)
				gen_emit_prototypes(&once, file->messages[j]);
	}
	for (size_t i = 0; i < model->n_files; i++) {
		const struct gen_file *file = &model->files[i];

		if (file->is_needed)
			put_codecs(&once, model, file);
		for (size_t s = 0; gen_file_is_offered(file) && s < file->n_services; s++) {
			gen_emit_client(&stubs, file, &file->services[s]);
			gen_emit_client_methods(&once, file, &file->services[s]);
		}
	}
	if (!c->expands) {
		r = headers_plan(c, model);
		if (r == 0)
			r = cell_plan_text(c->work, c->mine, MACRO_PIECE_KIND_DECL,
					   types.bytes);
		return r ? r : cell_plan_text(c->work, c->mine, MACRO_PIECE_KIND_INLINE, stubs.bytes);
	}
	put_piece(c->work, c->mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL, &types);
	put_piece(c->work, c->mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE, &stubs);
	put_piece(c->work, c->mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE, &once);
	return 0;
}

static int make(void *userdata)
{
	struct client *c = userdata;
	const struct gen_options options = { .cell = c->cell, .alias = c->alias };
	Google__Protobuf__FileDescriptorSet *set;
	struct gen_model model;

	set = gen_set_unpack(c->schema, c->schema_len);
	if (!set)
		return cell_macro_refuse(c->work, c->mine, c->value,
					 "cell '%s' sent an invalid schema", c->cell);
	for (size_t i = 0; i < set->n_file; i++)
		if (!set->file[i]->name)
			return cell_macro_refuse(c->work, c->mine, c->value,
						 "the schema of cell '%s' has a file without a name",
						 c->cell);
	gen_model_build(&model, set->file, set->n_file, &options);
	return model.errors.len ? refuse_model(c, &model) : emit(c, &model);
}

/* --- the macro -------------------------------------------------------------------------- */

static bool is_alias(const char *text)
{
	return *text >= 'a' && *text <= 'z' &&
	       strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_") == strlen(text);
}

static int check(struct client *c)
{
	if (c->value->kind != MACRO_VALUE_KIND_STRING || !is_cell_name(c->value->text))
		return cell_macro_refuse(c->work, c->mine, c->value,
					 "write: cell::remote(alias = \"cell\")");
	if (!is_alias(c->alias)) {
		(void)cell_macro_refuse(c->work, c->mine, c->value,
					"'%s' is not a valid prefix for names", c->alias);
		cell_macro_note(c->work, "an alias has small letters, digits and '_'");
		return CELL_INVALID_ARGUMENT;
	}
	return 0;
}

struct search {
	struct guess guess;
	bool is_known;
};

static int on_cell(void *userdata, const struct core_cell_info *info)
{
	struct search *search = userdata;

	search->is_known |= strcmp(info->name, search->guess.word) == 0;
	guess_try(&search->guess, info->name);
	return 0;
}

static int refuse_absent(struct client *c)
{
	struct search search = { .guess = { .word = c->cell } };
	const char *meant = "";

	(void)cells_each(cell_within_ms(cell_macro_call(c->work), ASK_WITHIN_MS), on_cell,
			 &search);
	if (!search.is_known && search.guess.best)
		meant = cell_macro_printf(c->work, " (did you mean '%s'?)",
					  search.guess.best);
	(void)cell_macro_refuse(c->work, c->mine, c->value, "cell '%s' is not running%s",
				c->cell, meant);
	if (facts_get(facts_shipped(c->cell), "macros", "not-remote"))
		cell_macro_note(
			c->work,
			"run your cell of that name; for Cell's own, see %s-macros(7)",
			c->cell);
	else if (!*meant)
		cell_macro_note(c->work, "run: cell run %s", c->cell);
	return CELL_INVALID_ARGUMENT;
}

static int fetch(struct client *c)
{
	struct cell_call *call = cell_macro_call(c->work);
	int r = schema_ask(call, c->cell, &c->schema, &c->schema_len);

	if (r == CELL_UNAVAILABLE || r == CELL_NOT_FOUND)
		return refuse_absent(c);
	if (r < 0) {
		(void)cell_macro_refuse(c->work, c->mine, c->value,
					"cell '%s' does not provide its schema", c->cell);
		cell_macro_note(c->work, "%s", cell_error(call)->text);
		return CELL_INVALID_ARGUMENT;
	}
	if (c->schema_len > SCHEMA_MAX)
		return cell_macro_refuse(c->work, c->mine, c->value,
					 "the schema of cell '%s' has %zu bytes, limit %u", c->cell,
					 c->schema_len, SCHEMA_MAX);
	return 0;
}

/* One `alias = "cell"` (or "cell" alone, which is its own alias). */
static int client_do(struct client *c)
{
	struct builtin *self = cell_macro_self(c->work);
	const char *state = cell_macro_printf(c->work, "schema %s", c->cell);
	uint8_t digest[DIGEST_SIZE];
	int r = check(c);

	if (r == 0)
		r = fetch(c);
	if (r < 0)
		return r;
	if (self)
		remember(self, c->cell);
	if (c->expands) {
		digest_of(digest, c->schema, c->schema_len);
		r = cell_macro_depends(c->work, state, digest, sizeof digest);
	} else {
		r = cell_plan_use(c->work, c->mine, c->cell, "app");
		if (r == 0)
			r = cell_plan_reads(c->work, state);
	}
	return r < 0 ? r : gen_run(make, c);
}

static int remote(struct cell_macro_work *work, const struct macro_attribute *mine, bool expands)
{
	const struct macro_value *value = NULL;
	size_t n = 0;
	int r = 0;

	while (r == 0 && (value = cell_macro_next(mine, NULL, value))) {
		struct client c = { .work = work, .mine = mine, .value = value,
				    .cell = value->text, .expands = expands };

		c.alias = *value->name ? value->name : service_word(work, value->text);
		r = client_do(&c);
		n++;
	}
	if (r == 0 && n == 0)
		return cell_macro_refuse(work, mine, NULL, "write: cell::remote(alias = \"cell\")");
	return r;
}

int builtin_remote_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return remote(work, mine, false);
}

int builtin_remote_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return remote(work, mine, true);
}
