/* Any bytes as a record of another program, and as a message whose fields get other numbers.
 */
#include "stream/record.h"
#include "stream/translate.h"
#include "topics.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/json/json.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_bytes bytes = { size, data };
	struct cell_arena arena = { 0 };
	char text[RECORD_TEXT_MAX + 1];
	uint8_t trace[TRACE_BYTES];
	struct stream_record record;
	struct stream_message message;
	struct cell_bytes moved;
	struct translation it = { .topic = &(struct stream_topic){ 0 },
				  .arena = &arena,
				  .err = &(struct cell_error){ 0 } };

	/* It has a list of messages with an enum. */
	cell_assert(json_type_of(&topics_entry_type, &it.from.message, NULL) == 0);
	it.to = it.from;
	(void)translate_protobuf(&it, bytes, &moved);
	(void)translate_json(&it, bytes, &moved);

	/* Both have the fields `key` and `value`, under other numbers. */
	cell_assert(json_type_of(&stream_record_type, &it.from.message, NULL) == 0 &&
		    json_type_of(&stream_message_type, &it.to.message, NULL) == 0);
	if (message_decode(&arena, &stream_record_type, bytes, &record, NULL) == 0) {
		(void)record_is_json(&record);
		if (record_trace_read(&record, trace))
			cell_assert(strlen(record_trace_write(trace, text)) == 55);
		if (translate_protobuf(&it, bytes, &moved) == 0 &&
		    message_decode(&arena, &stream_message_type, moved, &message, NULL) == 0)
			cell_assert(message.n_key == record.n_key &&
				    message.n_value == record.n_value);
	}
	cell_arena_deinit(&arena);
	return 0;
}
