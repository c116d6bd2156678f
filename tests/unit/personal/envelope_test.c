#include "personal/envelope.h"

#include "test.h"

static const uint8_t key[ENVELOPE_KEY_BYTES] = { 1 };
static const struct envelope model = { .label.subject = "shop/customer:a:/b", .id = 5 };

static bool opens(struct cell_bytes sealed, struct cell_arena *arena,
		  struct cell_bytes *ret_text)
{
	struct envelope envelope;

	return cell_envelope_parse(sealed, &envelope) &&
	       cell_envelope_open(&envelope, key, arena, ret_text) == 0;
}

TEST(opens_only_the_bytes_that_it_has_sealed, .times = 4)
{
	const struct cell_bytes text = { .at = (const uint8_t *)"a\0\xff",
					 .len = (size_t)_i };
	struct cell_bytes sealed, opened;
	struct cell_arena arena;
	uint8_t copy[200];

	cell_arena_init(&arena, 0);
	ck_assert_int_eq(cell_envelope_seal(&model, key, text, &arena, &sealed), 0);
	ck_assert(opens(sealed, &arena, &opened));
	ck_assert(opened.at && opened.len == text.len &&
		  !memcmp(opened.at, text.at, text.len));
	for (size_t at = 0; at < sealed.len; at++) {
		ck_assert(!opens((struct cell_bytes){ .at = sealed.at, .len = at }, &arena,
				 &opened));
		memcpy(copy, sealed.at, sealed.len);
		while (++copy[at] != sealed.at[at])
			if (opens((struct cell_bytes){ .at = copy, .len = sealed.len },
				  &arena, &opened))
				ck_abort_msg("byte %zu may be %d", at, copy[at]);
	}
	cell_arena_deinit(&arena);
}

TEST(refuses_malformed_subjects)
{
	static const char *const wrong[] = { "",     "a:1",   "/b:1",   "a/:1",
					     "a/b:", "a:1/b", "a/b:\n", "a/b:\xff" };

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_msg(!cell_personal_is_subject(wrong[i]), "%zu", i);
	ck_assert(cell_personal_is_subject("a/b:Zo\xc3\xab"));
}

TEST(a_forked_process_repeats_no_nonce_for_another_envelope, .times = 4)
{
	struct cell_bytes text = { .at = (const uint8_t *)"ab", .len = 2 };
	uint8_t seed[ENVELOPE_KEY_BYTES] = { 0 }, copy[ENVELOPE_KEY_BYTES] = { 0 };
	struct envelope first = model, second = model;

	cell_envelope_choose_nonce(&first, text, seed);
	second.label.is_audited = _i == 0;
	second.id += _i == 1;
	text.len -= _i == 2;
	cell_envelope_choose_nonce(&second, text, _i == 3 ? seed : copy);
	ck_assert_mem_ne(first.nonce, second.nonce, sizeof first.nonce);
}
