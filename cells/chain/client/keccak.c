/*
 * Keccak-256: the sponge of FIPS 202, with the padding that it had before that standard.
 * Programs need it for checksums, and a run-time library may link no other library.
 */
#include <cell/chain.h>

#include <cell/bytes.h>

#define RATE_BYTES 136
#define N_ROUNDS   24

struct sponge {
	uint64_t lanes[5][5]; /* by y, then by x */
};

static uint64_t rotate(uint64_t lane, unsigned n)
{
	return lane << (n % 64) | lane >> (-n % 64);
}

static void theta(struct sponge *sponge)
{
	uint64_t parity[5] = { 0 };

	for (unsigned y = 0; y < 5; y++)
		for (unsigned x = 0; x < 5; x++)
			parity[x] ^= sponge->lanes[y][x];
	for (unsigned x = 0; x < 5; x++)
		for (unsigned y = 0; y < 5; y++)
			sponge->lanes[y][x] ^=
				parity[(x + 4) % 5] ^ rotate(parity[(x + 1) % 5], 1);
}

/* Pi moves 24 lanes in one cycle, and rho numbers them in the same order. */
static void rho_pi(struct sponge *sponge)
{
	const struct sponge old = *sponge;
	unsigned x = 1, y = 0;

	for (unsigned t = 1; t <= 24; t++) {
		const unsigned to_x = y, to_y = (2 * x + 3 * y) % 5;

		sponge->lanes[to_y][to_x] = rotate(old.lanes[y][x], t * (t + 1) / 2);
		x = to_x;
		y = to_y;
	}
}

static void chi(struct sponge *sponge)
{
	const struct sponge old = *sponge;

	for (unsigned x = 0; x < 5; x++)
		for (unsigned y = 0; y < 5; y++)
			sponge->lanes[y][x] ^=
				~old.lanes[y][(x + 1) % 5] & old.lanes[y][(x + 2) % 5];
}

/* The constants of the rounds come from the shift register x^8 + x^6 + x^5 + x^4 + 1. */
static void iota(struct sponge *sponge, unsigned *lfsr)
{
	for (unsigned bit = 1; bit <= 64; bit *= 2) {
		sponge->lanes[0][0] ^= (uint64_t)(*lfsr & 1) << (bit - 1);
		*lfsr <<= 1;
		if (*lfsr & 0x100)
			*lfsr ^= 0x171;
	}
}

static void absorb(struct sponge *sponge, const uint8_t block[RATE_BYTES])
{
	unsigned lfsr = 1;

	for (size_t i = 0; i < RATE_BYTES / 8; i++)
		sponge->lanes[i / 5][i % 5] ^= cell_load_u64(block + 8 * i);
	for (unsigned i = 0; i < N_ROUNDS; i++) {
		theta(sponge);
		rho_pi(sponge);
		chi(sponge);
		iota(sponge, &lfsr);
	}
}

struct cell_bytes32 cell_keccak256(const void *bytes, size_t len)
{
	uint8_t last[RATE_BYTES] = { 0 };
	struct sponge sponge = { 0 };
	const uint8_t *at = bytes;
	struct cell_bytes32 hash;

	for (; len >= RATE_BYTES; len -= RATE_BYTES, at += RATE_BYTES)
		absorb(&sponge, at);
	if (len)
		memcpy(last, at, len);
	last[len] |= 0x01;
	last[RATE_BYTES - 1] |= 0x80;
	absorb(&sponge, last);
	for (size_t x = 0; x < sizeof hash / 8; x++)
		cell_store_u64(hash.bytes + 8 * x, sponge.lanes[0][x]);
	return hash;
}
