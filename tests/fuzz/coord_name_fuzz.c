/* Any bytes as a key of coord, and as the name in a coord:: attribute. */
#include "coord/coord.h"
#include "coord/key.h"

#include "source.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct macro_plan_request *request_new(void)
{
	struct source *source = source_new("jobs");

	source_struct(source, "", "", "inner", "int32_t n; double d;");
	source_struct(source, "", "", "job",
		      "const char *t; char c[3]; uint8_t u[16]; struct inner i;");
	source_function(source, "", "coord::mutex(\"x\")", true, "work",
			"struct cell_call *call, const struct job *in, uint64_t id",
			"{ return 0; }");
	return source_request(source, "work");
}

static void plan(struct cell_call *call, struct macro_plan_request request, const char *name)
{
	struct macro_attribute attribute = request.attributes[0];
	struct macro_value value = attribute.values[0];
	const struct cell_macro_provider *provider;
	struct macro_plan result;

	value.text = name;
	attribute.values = &value;
	request.attributes = &attribute;
	cell_assert(cell_kit_provider(call, &coord_kit, &provider) == 0);
	cell_assert(cell_macro_plan(call, provider, NULL, &request, &result) == 0);
	cell_assert(result.n_wraps == 1 || result.n_diagnostics);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct macro_plan_request *request;
	struct cell_call *call = cell_open("fuzz");
	const char *name = key_name(COORD_KIND_MARK, data, size);

	if (name) {
		struct key key = key_of_name(COORD_KIND_MARK, name);

		cell_assert(key.len <= size && key_is(&key, data, key.len));
	}
	if (!request)
		request = request_new();
	plan(call, *request,
	     size ? cell_arena_strndup(cell_arena(call), (const char *)data, size) : "");
	cell_close(call);
	return 0;
}
