#include "model.h"

#include <cell/internal/gen.h>
#include <cell/internal/map.h>
#include <cell/internal/text.h>

/* A log has this many topics. The first is the signature, unless the event is anonymous. */
#define TOPICS_MAX 4

#define wrong(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static bool flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

static int function_read(const json_t *json, struct model_entry *function,
			 struct cell_error *err)
{
	const char *mutability = model_text(json, "stateMutability", NULL);

	if (mutability) {
		function->is_view =
			strcmp(mutability, "view") == 0 || strcmp(mutability, "pure") == 0;
		function->is_payable = strcmp(mutability, "payable") == 0;
		if (!function->is_view && !function->is_payable &&
		    strcmp(mutability, "nonpayable") != 0)
			return wrong(
				err,
				"\"stateMutability\" must be pure, view, nonpayable or payable");
	} else {
		/* Older compilers wrote these. */
		function->is_view = flag(json, "constant");
		function->is_payable = flag(json, "payable");
	}
	return model_parameters_read(json_object_get(json, "outputs"), &function->outputs,
				     err);
}

/* A topic has only the hash of a string, of bytes, of an array or of a tuple. */
static void input_index(struct model_type *inputs, struct model_type *input)
{
	if (input->n_parts || !input->row.n_words) {
		inputs->row.n_rows -= input->row.n_rows - 1;
		input->n_parts = 0;
		input->row = (struct cell_abi_type){ .kind = CELL_ABI_BLOCK,
						     .name = input->row.name,
						     .length = 32,
						     .n_rows = 1,
						     .n_words = 1 };
	}
	input->row.is_indexed = true;
}

static int event_read(const json_t *json, struct model_entry *event, struct cell_error *err)
{
	event->kind = MODEL_EVENT;
	event->is_anonymous = flag(json, "anonymous");
	event->n_topics = !event->is_anonymous;
	if (event->is_anonymous)
		event->identity = gen_printf("%s anonymous", event->identity);
	for (size_t i = 0; i < event->inputs.n_parts; i++) {
		if (!flag(json_array_get(json_object_get(json, "inputs"), i), "indexed"))
			continue;
		if (++event->n_topics > TOPICS_MAX)
			return wrong(err, "too many inputs are indexed");
		input_index(&event->inputs, &event->inputs.parts[i]);
		event->identity = gen_printf("%s %zu", event->identity, i);
	}
	return 0;
}

static int entry_read(const json_t *json, const char *type, struct model_entry *entry,
		      struct cell_error *err)
{
	const int r =
		model_parameters_read(json_object_get(json, "inputs"), &entry->inputs, err);

	if (r < 0)
		return r;
	entry->identity = entry->signature =
		gen_printf("%s%s", entry->name, entry->inputs.canonical);
	if (strcmp(type, "function") == 0)
		return function_read(json, entry, err);
	if (strcmp(type, "event") == 0)
		return event_read(json, entry, err);
	if (strcmp(type, "error") != 0)
		return wrong(err, "its \"type\" must be function, event or error");
	entry->kind = MODEL_ERROR;
	return 0;
}

/* Returns the last entry of the same kind that had KEY, or NULL. */
static struct model_entry *remember(struct map *seen, const char *key,
				    const struct model_entry *entry)
{
	return map_put_with(seen, gen_printf("%d %s", entry->kind, key), entry, gen_take);
}

int model_read(const json_t *abi, struct model_entry **ret_first, struct cell_error *err)
{
	static const char *const unnamed[] = { "constructor", "fallback", "receive" };
	struct model_entry *first = NULL, **last = &first;
	struct map seen = { 0 };

	for (size_t i = 0; i < json_array_size(abi); i++) {
		const json_t *json = json_array_get(abi, i);
		const char *type = model_text(json, "type", "function");
		struct model_entry *entry = gen_take(sizeof *entry), *namesake;
		int r;

		if (!json_is_object(json))
			return wrong(
				err,
				"entry %zu is not an object; use the JSON of `solc --abi`",
				i + 1);
		if (strings_have(unnamed, sizeof unnamed / sizeof *unnamed, type))
			continue;
		entry->name = model_text(json, "name", NULL);
		if (!model_is_identifier(entry->name))
			return wrong(err, "entry %zu needs a \"name\" that is an identifier",
				     i + 1);
		r = entry_read(json, type, entry, err);
		if (r < 0)
			return cell_wrap(err, r, "%s", entry->name);
		if (remember(&seen, entry->identity, entry))
			continue;
		if (entry->kind == MODEL_EVENT && !entry->is_anonymous &&
		    remember(&seen, gen_printf("%u %s", entry->n_topics, entry->signature),
			     entry))
			return wrong(
				err,
				"two events %s index different inputs, and their logs look the same; remove one",
				entry->name);
		namesake = remember(&seen, entry->name, entry);
		if (namesake)
			namesake->is_overloaded = entry->is_overloaded = true;
		*last = entry;
		last = &entry->next;
	}
	if (!first)
		return wrong(err, "the ABI has no function, event or error");
	*ret_first = first;
	return 0;
}
