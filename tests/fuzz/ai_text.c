/* The input is a source, a model's answer, and the output of the analyzer and of a test. */
#include "ai/chat.h"
#include "ai/report.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *text = strndup(size ? (const char *)data : "", size);
	json_auto_t *list = json_array(), *result = json_pack("{ss}", "output", text);
	struct span span = { .first = 1, .name = 2, .last = 9 };

	if (!text)
		return 0;
	if (locate_function(text, "f", &span) == 1 &&
	    (span.start >= span.end || span.end > size))
		abort();
	(void)chat_read_findings(text, &span, list);
	(void)chat_read_test(text, "f", &arena);
	report_read_analyzer(text, "a.c", &span, list);
	report_read_failure(result, "a.c", &span, list);
	for (size_t i = 0; i < json_array_size(list); i++)
		if (!code_is_printable(json_string_value(
			    json_object_get(json_array_get(list, i), "text"))))
			abort();
	free(text);
	return 0;
}
