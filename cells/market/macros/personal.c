/* Personal data must not reach another mesh. */
#include "macros.h"

#include "../offer.h"

#include <cell/cell.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/personal_message.h>

static int refuse(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const char *member, const char *message)
{
	(void)cell_macro_refuse(work, mine, NULL,
				"'%s' in %s has personal data, which another mesh would see",
				member, message);
	cell_macro_note(work, "use a message without security::pii");
	return CELL_INVALID_ARGUMENT;
}

int personal_check_function(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);
		const struct macro_member *member = macro_find_pii(work, type);

		if (member && parameter_message(work, i))
			return refuse(work, mine, member->name, type->tag);
	}
	return 0;
}

static int method_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			struct cell_bytes schema, struct part method)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_personal_plan *plan;
	const char *name;

	if (descriptor_text(method, DESCRIPTOR_METHOD_INPUT, cell_arena(call), &name,
			    cell_error_slot(call)) < 0 ||
	    cell_personal_plan_described(call, schema, name, cell_arena(call), &plan) < 0)
		return cell_macro_refuse(work, mine, NULL, "%s", cell_error(call)->text);
	if (plan && plan->n_fields)
		return refuse(work, mine, plan->fields[0].name, plan->name);
	return 0;
}

static bool is_offered(struct part method)
{
	return descriptor_mark(descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS),
			       MARK_OFFER)
		.field;
}

int personal_check_schema(struct cell_macro_work *work, const struct macro_attribute *mine,
			  struct cell_bytes schema)
{
	struct part *methods = NULL;
	bool has_offers = false;
	size_t n = 0;

	descriptor_walk(file, descriptor_of(schema.at, schema.len), DESCRIPTOR_SET_FILE)
		descriptor_walk(service, file, DESCRIPTOR_FILE_SERVICE)
			descriptor_walk(method, service, DESCRIPTOR_SERVICE_METHOD) {
				if (cell_append(cell_macro_call(work), n, methods, method) <
				    0)
					return -ENOMEM;
				has_offers |= is_offered(method);
			}
	for (size_t i = 0; i < n; i++)
		if (is_offered(methods[i]) == has_offers &&
		    method_check(work, mine, schema, methods[i]) < 0)
			return CELL_INVALID_ARGUMENT;
	return 0;
}
