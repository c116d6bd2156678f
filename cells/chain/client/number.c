/* Arithmetic on 256 bits. Its time depends on the values, so it is not for keys. */
#include <cell/chain.h>

#include <string.h>

#define N_BYTES sizeof(struct cell_uint256)

struct cell_uint256 cell_uint256_of(uint64_t value)
{
	struct cell_uint256 result = { 0 };

	for (size_t i = N_BYTES; value; value >>= 8)
		result.bytes[--i] = (uint8_t)value;
	return result;
}

int cell_uint256_load(const uint8_t *bytes, size_t len, struct cell_uint256 *ret)
{
	struct cell_uint256 result = { 0 };

	if (len > N_BYTES)
		return CELL_OUT_OF_RANGE;
	if (len)
		memcpy(result.bytes + N_BYTES - len, bytes, len);
	*ret = result;
	return 0;
}

int cell_uint256_to_u64(struct cell_uint256 a, uint64_t *ret)
{
	uint64_t value = 0;

	for (size_t i = 0; i < N_BYTES; i++) {
		if (value >> 56)
			return CELL_OUT_OF_RANGE;
		value = value << 8 | a.bytes[i];
	}
	*ret = value;
	return 0;
}

int cell_uint256_compare(struct cell_uint256 a, struct cell_uint256 b)
{
	return memcmp(a.bytes, b.bytes, N_BYTES);
}

bool cell_uint256_is_zero(struct cell_uint256 a)
{
	return cell_uint256_compare(a, cell_uint256_of(0)) == 0;
}

/* *A += B + CARRY. Returns the carry. */
static unsigned add(struct cell_uint256 *a, struct cell_uint256 b, unsigned carry)
{
	for (size_t i = N_BYTES; i-- > 0; carry >>= 8) {
		carry += (unsigned)a->bytes[i] + b.bytes[i];
		a->bytes[i] = (uint8_t)carry;
	}
	return carry;
}

static struct cell_uint256 negate(struct cell_uint256 a)
{
	for (size_t i = 0; i < N_BYTES; i++)
		a.bytes[i] ^= 0xff;
	(void)add(&a, cell_uint256_of(1), 0);
	return a;
}

int cell_uint256_add(struct cell_uint256 a, struct cell_uint256 b, struct cell_uint256 *ret)
{
	if (add(&a, b, 0))
		return CELL_OUT_OF_RANGE;
	*ret = a;
	return 0;
}

int cell_uint256_sub(struct cell_uint256 a, struct cell_uint256 b, struct cell_uint256 *ret)
{
	if (cell_uint256_compare(a, b) < 0)
		return CELL_OUT_OF_RANGE;
	(void)add(&a, negate(b), 0);
	*ret = a;
	return 0;
}

int cell_uint256_mul(struct cell_uint256 a, struct cell_uint256 b, struct cell_uint256 *ret)
{
	uint8_t product[2 * N_BYTES] = { 0 };

	for (size_t i = N_BYTES; i-- > 0;) {
		unsigned carry = 0;

		for (size_t k = N_BYTES; k-- > 0; carry >>= 8) {
			carry += product[i + k + 1] + (unsigned)a.bytes[i] * b.bytes[k];
			product[i + k + 1] = (uint8_t)carry;
		}
		product[i] = (uint8_t)carry;
	}
	for (size_t i = 0; i < N_BYTES; i++)
		if (product[i])
			return CELL_OUT_OF_RANGE;
	return cell_uint256_load(product + N_BYTES, N_BYTES, ret);
}

int cell_uint256_div(struct cell_uint256 a, struct cell_uint256 b,
		     struct cell_uint256 *ret_quotient, struct cell_uint256 *ret_remainder)
{
	struct cell_uint256 remainder = { 0 };

	if (cell_uint256_is_zero(b))
		return CELL_OUT_OF_RANGE;
	/* Each step shifts a bit of A into the remainder, and one of the quotient in. */
	for (size_t i = 0; i < 8 * N_BYTES; i++) {
		const unsigned top_bit = add(&a, a, 0);

		(void)add(&remainder, remainder, top_bit);
		if (cell_uint256_sub(remainder, b, &remainder) == 0)
			a.bytes[N_BYTES - 1] |= 1;
	}
	if (ret_quotient)
		*ret_quotient = a;
	if (ret_remainder)
		*ret_remainder = remainder;
	return 0;
}

struct cell_int256 cell_int256_of(int64_t value)
{
	const struct cell_uint256 bits = cell_uint256_of((uint64_t)value);
	struct cell_int256 result;

	memcpy(&result, &bits, N_BYTES);
	if (value < 0)
		memset(result.bytes, 0xff, N_BYTES - sizeof value);
	return result;
}

bool cell_int256_is_negative(struct cell_int256 a)
{
	return a.bytes[0] & 0x80;
}

struct cell_uint256 cell_int256_magnitude(struct cell_int256 a)
{
	struct cell_uint256 bits;

	memcpy(&bits, &a, N_BYTES);
	return cell_int256_is_negative(a) ? negate(bits) : bits;
}

int cell_int256_join(bool is_negative, struct cell_uint256 magnitude, struct cell_int256 *ret)
{
	const struct cell_uint256 bits = is_negative ? negate(magnitude) : magnitude;
	struct cell_int256 result;

	memcpy(&result, &bits, N_BYTES);
	if (cell_int256_is_negative(result) != is_negative && !cell_uint256_is_zero(bits))
		return CELL_OUT_OF_RANGE;
	*ret = result;
	return 0;
}
