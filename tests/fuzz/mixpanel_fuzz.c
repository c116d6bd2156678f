/* The input as a reply of Mixpanel, and as a batch of events. */
#include "analytics/mixpanel.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_bytes body = { .at = data, .len = size };
	struct cell_arena arena = { 0 };
	struct analytics_batch batch;
	const char *refusals[3] = { 0 };
	struct cell_error err;

	(void)mixpanel_read(400, body, refusals, 3, &arena, &err);
	if (analytics_batch_type.decode(&batch, data, size, 0, &arena, &err) == 0 &&
	    events_check(&batch, &err) == 0)
		(void)mixpanel_write(&batch, &arena);
	cell_arena_deinit(&arena);
	return 0;
}
