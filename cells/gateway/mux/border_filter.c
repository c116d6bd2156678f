#include "border_filter.h"

#include <errno.h>

#define SIZE_BYTES 2
/* Receivers skip a record with this tag. */
#define TAG_BLANK 0

static void blank_record(struct border_filter *filter, uint8_t *byte)
{
	uint32_t at = filter->record_at++;

	if (at == 0) {
		filter->is_trace = *byte == FRAME_TAG_TRACE;
		filter->record_len = 0;
		*byte = filter->is_trace ? FRAME_TAG_TRACE : TAG_BLANK;
	} else if (at <= SIZE_BYTES) {
		filter->record_len |= (uint32_t)*byte << 8 * (at - 1);
	} else if (!filter->is_trace) {
		*byte = 0;
	}
	if (at == SIZE_BYTES + filter->record_len)
		filter->record_at = 0;
}

int border_blank(struct border_filter *filter, uint8_t *bytes, size_t len,
		 struct cell_error *err)
{
	for (uint8_t *at = bytes, *end = bytes + len; at < end;) {
		size_t n = 1;

		if (!filter->body_left) {
			struct frame frame;

			frame_decode(&frame, at);
			*filter = (struct border_filter){
				.body_left = frame.length,
				.block_end =
					frame.flags & FRAME_FLAG_METADATA ? SIZE_BYTES : 0,
			};
			at += FRAME_HEADER_SIZE;
			continue;
		}
		if (filter->block_at == filter->block_end) {
			n = (size_t)(end - at) < filter->body_left ? (size_t)(end - at)
								   : filter->body_left;
		} else {
			if (filter->block_at < SIZE_BYTES)
				filter->block_end += (uint32_t)*at << 8 * filter->block_at;
			else
				blank_record(filter, at);
			if (filter->block_end - filter->block_at++ > filter->body_left)
				return cell_fail(err, -EPROTO,
						 "a metadata block is longer than its frame");
		}
		filter->body_left -= (uint32_t)n;
		at += n;
	}
	return 0;
}
