/* The input as a sealed message, as a plain one, and as a schema. None of these needs a key.
 */
#include <cell/cell.h>
#include <cell/internal/personal_message.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct cell_personal_plan tree;
static const struct personal_field fields[] = {
	{ .name = "name", .number = 2, .type = FIELD_STRING },
	{ .name = "children", .number = 3, .inner = &tree },
};
static const struct cell_personal_plan tree = {
	.name = "Tree",
	.fields = fields,
	.n_fields = 2,
	.id = { .name = "id", .number = 1, .type = FIELD_SINT64 },
	.of = "club/member"
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_bytes input = { .at = data, .len = size };
	struct cell_bytes sealed = input, plain = input;
	struct cell_call *call = cell_open("fuzz");
	const struct cell_personal_plan *plan;

	(void)personal_message_show(call, false, &sealed);
	if (cell_personal_seal_message(call, &tree, CELL_PERSONAL_OMIT, &plain) == 0)
		cell_assert(!descriptor_get(descriptor_of(plain.at, plain.len), 2).field);
	(void)personal_plan_for_store(call, input, "Tree", "club", cell_arena(call), &plan);
	cell_close(call);
	return 0;
}
