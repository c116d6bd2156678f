/* Any bytes as the name of a subject, as a stored message, and as an opened value. */
#include "security/subject/member.h"
#include "security/subject/name.h"

#include <cell/cell.h>
#include <cell/internal/descriptor_numbers.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct cell_bytes bytes = { .at = data, .len = size };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);
	struct member_search search = { .subject = "shop/customer:7", .rest = bytes };
	struct cell_personal_member member;
	struct ops_subject subject;
	struct cell_error err;

	if (subject_parse(&arena, text, "shop", &subject, &err) == 0)
		cell_assert(*subject.store && *subject.kind && *subject.id);
	while (member_next(&search, &member))
		cell_assert(member.envelope.at + member.envelope.len <= data + size);
	for (uint32_t type = FIELD_DOUBLE; type <= FIELD_SINT64; type++) {
		json_auto_t *value = member_to_json(type, bytes);

		cell_assert(value != NULL);
	}
	return 0;
}
