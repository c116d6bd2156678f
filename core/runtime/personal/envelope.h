/*
 * The format of a sealed value; see cell-formats(5). Pure.
 *
 *	"pii1"  "a" or "-"  base64url(generation, id, nonce)  base64url(box)  ":"  subject
 *
 * The box is ChaCha20-Poly1305 of the text, and also authenticates all other parts.
 */
#pragma once

#include <cell/personal.h>

#define ENVELOPE_KEY_BYTES   32
#define ENVELOPE_NONCE_BYTES 12

struct envelope {
	struct cell_personal_label label;
	uint32_t generation; /* with ID, it names one of the subject's keys */
	uint64_t id;
	uint8_t nonce[ENVELOPE_NONCE_BYTES];
	struct cell_bytes box; /* after parsing; still in base64url */
};

/* False if SEALED has another form. *RET points into it. */
bool cell_envelope_parse(struct cell_bytes sealed, struct envelope *ret);

/*
 * Set the nonce from the rest of ENVELOPE, TEXT and a secret SEED, which counts up. A forked
 * or cloned process has the same seed, but repeats a nonce only with the whole envelope.
 */
void cell_envelope_choose_nonce(struct envelope *envelope, struct cell_bytes text,
				uint8_t seed[static ENVELOPE_KEY_BYTES]);

/* The results live in ARENA, with a NUL. These return 0 or -ENOMEM. */
int cell_envelope_seal(const struct envelope *envelope, const uint8_t *key,
		       struct cell_bytes text, struct cell_arena *arena,
		       struct cell_bytes *ret_sealed);
/* Also CELL_DATA_LOSS, for a changed envelope or a wrong key. */
int cell_envelope_open(const struct envelope *envelope, const uint8_t *key,
		       struct cell_arena *arena, struct cell_bytes *ret_text);
