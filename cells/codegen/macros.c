/* [[codegen::model(pydantic, zod)]] on a message: see codegen-macros(7). */
#include "codegen.h"
#include "struct/struct.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define FORMATS          "pydantic, zod, json_schema or avro"
#define MEMORY_MAX_BYTES (64u << 20)

static const struct emitter formats[] = {
	{ "pydantic", .indent = "    ", .emit = pydantic_emit },
	{ "zod", .indent = "  ", .emit = zod_emit },
	{ "json_schema", .indent = "", .emit = json_schema_emit },
	{ "avro", .indent = "", .emit = avro_emit },
};

#define N_FORMATS (sizeof formats / sizeof *formats)

struct order {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	const struct macro_value *wanted[N_FORMATS]; /* the argument that names each */
	bool has_names_as_written;
};

static int argument_read(struct order *order, const struct macro_value *value)
{
	if (*value->name) {
		order->has_names_as_written = value->integer;
		if (strcmp(value->name, "names_as_written") == 0 &&
		    (value->kind == MACRO_VALUE_KIND_BOOL ||
		     (value->kind == MACRO_VALUE_KIND_INTEGER &&
		      (uint64_t)value->integer <= 1)))
			return 0;
		return cell_macro_refuse(
			order->work, order->mine, value,
			"the only option is names_as_written = true or false");
	}
	for (size_t i = 0; i < N_FORMATS; i++)
		if (strcmp(value->text, formats[i].language) == 0) {
			order->wanted[i] = value;
			return 0;
		}
	return cell_macro_refuse(order->work, order->mine, value,
				 "unknown format; use " FORMATS);
}

static int order_read(struct order *order)
{
	bool has_format = false;

	for (const struct macro_value *at = NULL;
	     (at = cell_macro_next(order->mine, NULL, at));) {
		if (argument_read(order, at) < 0)
			return CELL_INVALID_ARGUMENT;
		has_format |= !*at->name;
	}
	if (!has_format)
		return cell_macro_refuse(order->work, order->mine, NULL,
					 "name a format: " FORMATS);
	if (!cell_macro_has(order->work, "cell", "message"))
		return cell_macro_refuse(order->work, order->mine, NULL,
					 "'%s' is not a message; add cell::message",
					 cell_macro_declaration(order->work)->name);
	return 0;
}

static int on_run(void *userdata)
{
	const struct order *order = userdata;
	struct model model;
	int r = struct_read(&model, order->work, order->mine, order->has_names_as_written);

	for (size_t i = 0; r == 0 && i < N_FORMATS; i++) {
		struct job job = { .emitter = &formats[i], .model = &model };

		if (!order->wanted[i])
			continue;
		if (formats[i].emit(&job) < 0 || job.error.code)
			return cell_macro_refuse(order->work, order->mine, order->wanted[i],
						 "%s", job.error.text);
		r = cell_macro_file(order->work, gen_printf("models/%s", job.files->path),
				    job.files->code.text.bytes, job.files->code.text.len);
	}
	return r;
}

static void free_nothing(void *memory)
{
	(void)memory;
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return order_read(&(struct order){ .work = work, .mine = mine });
}

/* Only this step reads members: cell::message and validate:: report their errors first. */
static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct order order = { .work = work, .mine = mine };
	int r = order_read(&order);

	if (r < 0)
		return r;
	json_set_alloc_funcs(gen_take, free_nothing);
	r = gen_run_within(MEMORY_MAX_BYTES, on_run, &order);
	json_set_alloc_funcs(malloc, free);
	if (r == -ENOMEM)
		return cell_macro_refuse(work, mine, NULL,
					 "the models need more than %u MiB of memory",
					 MEMORY_MAX_BYTES >> 20);
	return r;
}

static const struct cell_macro macros[] = {
	{ .name = "model",
	  .doc = "Writes models of a message for " FORMATS ".\n"
		 "They go into the folder models, beside the compiler's output.\n"
		 "With names_as_written = true, JSON has user_id, and not userId.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_FILES),
	  .takes_any_argument = true,
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_macro_provider codegen_provider = {
	.namespaces = (const char *const[]){ "codegen", NULL },
	.macros = macros,
};
