/* The input as Avro, and as JSON that becomes Avro. */
#include "kafka/avro/codec.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char schema[] =
	"{\"type\": \"record\", \"name\": \"Node\", \"fields\": [{\"name\": \"v\", \"type\": [\"null\","
	"\"boolean\", \"int\", {\"type\": \"long\", \"logicalType\": \"timestamp-millis\"},"
	"{\"type\": \"bytes\", \"logicalType\": \"decimal\", \"precision\": 38, \"scale\": 2},"
	"{\"type\": \"enum\", \"name\": \"E\", \"symbols\": [\"A\"]}, \"double\", \"float\","
	"{\"type\": \"fixed\", \"name\": \"F\", \"size\": 2}, \"string\","
	"{\"type\": \"array\", \"items\": \"Node\"}, {\"type\": \"map\", \"values\": \"Node\"}]}]}";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct codec *codec;
	struct cell_bytes bytes = { .at = data, .len = size };
	struct cell_arena arena = { 0 };
	json_auto_t *json = NULL;
	struct cell_error err;

	if (!codec)
		cell_assert(codec_new(&codec, schema, &err) == 0);
	if (codec_decode(codec, bytes, &json, &err) == 0 ||
	    json_parse(&json, (const char *)data, size, "", &err) == 0)
		(void)codec_encode(codec, json, &arena, &bytes, &err);
	cell_arena_deinit(&arena);
	return 0;
}
