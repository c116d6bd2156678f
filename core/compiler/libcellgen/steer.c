/* The marks `near` and `budget`, which a method's callers act on. */
#include <cell/internal/gen.h>

#include <cell/internal/steer_marks.h>

/* Of the message Budget. */
#define TAG_MS 8

/* This library is built before libcell's decoder. Returns 0 at END. */
static uint32_t varint_take(const uint8_t **at, const uint8_t *end)
{
	uint32_t value = 0;

	for (unsigned shift = 0; *at < end && shift < 32; shift += 7) {
		const uint8_t byte = *(*at)++;

		value |= (uint32_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			break;
	}
	return value;
}

static uint32_t budget_read(const ProtobufCMessageUnknownField *mark)
{
	const uint8_t *at = mark->data, *end = at + mark->len;

	(void)varint_take(&at, end); /* its length */
	if (varint_take(&at, end) != TAG_MS)
		return 0;
	return varint_take(&at, end);
}

void gen_steer_read(struct gen_method *method, const Google__Protobuf__MethodOptions *options)
{
	for (size_t i = 0; options && i < options->base.n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *mark = &options->base.unknown_fields[i];

		if (mark->tag == MARK_NEAR)
			method->is_near = true;
		if (mark->tag == MARK_BUDGET)
			method->budget_ms = budget_read(mark);
	}
}

static bool is_steered(const struct gen_method *method)
{
	return method->is_near || method->budget_ms;
}

bool gen_file_is_steered(const struct gen_file *file)
{
	for (size_t s = 0; s < file->n_services; s++)
		for (size_t m = 0; m < file->services[s].n_methods; m++)
			if (is_steered(&file->services[s].methods[m]))
				return true;
	return false;
}

void gen_emit_steer(struct gen_text *out, const struct gen_service *service)
{
	const char *own = gen_service_own(service);

	for (size_t i = 0; i < service->n_methods; i++) {
		const struct gen_method *method = &service->methods[i];

		if (is_steered(method))
			gen_put(out,
				"CELL_LINK_STEER(cell_%s_steer, &%s_methods[%zu], %s, %u);\n\n",
				method->noun, own, i, method->is_near ? "true" : "false",
				method->budget_ms);
	}
}
