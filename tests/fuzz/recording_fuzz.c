/* Any bytes as the calls of a recording, which a request through egress is replayed from. */
/* NOLINTBEGIN(bugprone-suspicious-include): the library would also bring its hooks. */
#include "test/client/entry.c"
#include "test/client/tape.c"
/* NOLINTEND(bugprone-suspicious-include) */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct cell_call *call;
	const struct egress_header key = { "Idempotency-Key", "k" };
	const struct egress_request request = { .url = "u", .n_headers = 1, .headers = &key };
	struct tape tape = { .calls = json_loadb(size ? (const char *)data : "", size,
						 JSON_ALLOW_NUL, NULL) };
	struct egress_reply reply;
	struct cell_outgoing outgoing = {
		.cell = "egress", .method = egress_methods, .in = &request, .out = &reply
	};
	struct cell_arena_mark mark;
	struct cell_error why;
	json_t *entry;

	call = call ?: cell_open("fuzz");
	mark = cell_mark(call);
	entry = cell_test_entry_new(call, &outgoing);
	cell_assert(entry);
	for (int i = 0; i < 3; i++) {
		const json_t *recorded = cell_test_tape_take(&tape, entry, &why);
		bool is_broken = false;

		if (recorded)
			cell_assert(cell_test_entry_play(recorded, call, &outgoing,
							 &is_broken) < 0 ||
				    !is_broken);
	}
	(void)cell_test_tape_is_done(&tape, &why);
	json_decref(entry);
	json_decref(tape.calls);
	json_decref(tape.taken);
	cell_rewind(call, mark);
	return 0;
}
