/* Any bytes as a URL, a key, a range and a reply of S3. */
#include "libcells3/protocol.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, size ? (const char *)data : "", size);
	const struct cell_bytes bytes = { .len = size, .at = data };
	const struct egress_reply reply = { .status = 400,
					    .n_headers = 1,
					    .headers = &(struct egress_header){
						    "content-range", text } };
	struct s3 s3 = { .key = { .id = "a", .secret = "b", .origin = "it" } };
	struct egress_request request;
	struct cell_error err;
	uint64_t offset, total;

	if (s3_location_parse(&s3.location, text, &arena, &err) < 0)
		cell_assert(s3_location_parse(&s3.location, "https://h/b", &arena, &err) ==
			    0);
	cell_assert(s3_reply_fail(&s3, &reply, xml_parse(bytes, &arena), &err) < 0);
	(void)s3_reply_range(&reply, &offset, &total);
	(void)s3_key_parse(&s3.key, bytes, &arena);
	cell_assert(s3_sign(&request, &s3,
			    &(struct s3_request){ .method = "GET", .name = text }, 0,
			    &arena));
	cell_assert(!strpbrk(request.path, " ?#\r\n"));
	return 0;
}
