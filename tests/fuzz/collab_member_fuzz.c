/* A browser's presence. Its text is then set to another one, and no character may be cut. */
#include "collab/typed/splice.h"
#include "collab/typed/value.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void set_check(const char *old, const struct collab_value *new)
{
	const uint32_t units = utf16_units(old, strlen(old));
	struct splice splice;

	cell_assert(splice_plan(old, &(struct collab_edit){ .value = new }, &splice, NULL) ==
		    0);
	cell_assert(splice.at + splice.len <= units);
	cell_assert((splice.text[0] & 0xc0) != 0x80 &&
		    (splice.text[splice.n_bytes] & 0xc0) != 0x80);
	cell_assert(units - splice.len + utf16_units(splice.text, splice.n_bytes) ==
		    utf16_units(new->text, strlen(new->text)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct collab_member members[] = {
		{ .name = "old", .shape = COLLAB_SHAPE_PRESENCE },
		{ .name = "new", .shape = COLLAB_SHAPE_PRESENCE },
	};
	const struct collab_query query = { .n_members = 2, .members = members };
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct collab_presence presence = {
		.state = cell_arena_strndup(&arena, (const char *)data, size)
	};
	struct collab_state state;

	cell_assert(state_of_presence(&presence, &query, &arena, &state) == 0);
	if (state.members[0].values->has_text && state.members[1].values->has_text)
		set_check(state.members[0].values->text, state.members[1].values);
	return 0;
}
