/* The input as an answer of InfluxDB. */
#include "influx/protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct influx_tag tag = { .name = "host" };
	struct influx_field fields[INFLUX_KIND_STRING + 1];
	const struct influx_point shape = { .n_tags = 1,
					    .tags = &tag,
					    .n_fields = sizeof fields / sizeof *fields,
					    .fields = fields };
	const struct cell_bytes body = { .at = data, .len = size };
	struct influx_query query = { .shape = &shape, .limit = READ_MAX };
	struct cell_arena arena = { 0 };

	for (size_t i = 0; i < shape.n_fields; i++)
		fields[i] = (struct influx_field){ .name = "field",
						   .kind = (enum influx_kind)i,
						   .text = "" };
	for (; query.every_us < 2; query.every_us++)
		(void)protocol_read_result(body, &query, &arena, &(struct result){ 0 }, NULL);
	(void)protocol_read_error(body, &arena);
	cell_arena_deinit(&arena);
	return 0;
}
