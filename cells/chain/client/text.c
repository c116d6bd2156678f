/* Numbers, bytes and addresses as text. Errors do not quote it: it may be a key. */
#include <cell/chain.h>

#include <string.h>

#define DECIMAL     "0123456789"
#define HEXADECIMAL DECIMAL "abcdefABCDEF"
#define LOWER_CASE  0x20 /* this bit of a letter */

static unsigned digit_value(char digit)
{
	if (digit <= '9')
		return (unsigned)(digit - '0');
	return (unsigned)((digit | LOWER_CASE) - 'a' + 10);
}

/* The number of digits behind "0x". 0 if TEXT has anything else. */
static size_t hex_len(const char *text)
{
	if (!text || strncmp(text, "0x", 2) != 0 || text[2 + strspn(text + 2, HEXADECIMAL)])
		return 0;
	return strlen(text + 2);
}

/* ---- numbers ---- */

/* Append N DIGITS to *A. False if they do not fit. */
static bool digits_push(struct cell_uint256 *a, unsigned base, const char *digits, size_t n)
{
	for (size_t k = 0; k < n; k++) {
		unsigned carry = digit_value(digits[k]);

		for (size_t i = sizeof a->bytes; i-- > 0; carry >>= 8) {
			carry += a->bytes[i] * base;
			a->bytes[i] = (uint8_t)carry;
		}
		if (carry)
			return false;
	}
	return true;
}

/* Take the last decimal digit from *A. */
static char digit_pop(struct cell_uint256 *a)
{
	unsigned rest = 0;

	for (size_t i = 0; i < sizeof a->bytes; i++) {
		rest = rest << 8 | a->bytes[i];
		a->bytes[i] = (uint8_t)(rest / 10);
		rest %= 10;
	}
	return DECIMAL[rest];
}

static int too_large(struct cell_error *err)
{
	return cell_fail(err, CELL_OUT_OF_RANGE, "the number does not fit 256 bits");
}

static int decimal_parse(const char *text, unsigned decimals, struct cell_uint256 *ret,
			 struct cell_error *err)
{
	const size_t n_whole = strspn(text, DECIMAL);
	const bool has_point = text[n_whole] == '.';
	const char *fraction = text + n_whole + has_point;
	size_t n_fraction = strspn(fraction, DECIMAL);
	struct cell_uint256 value = { 0 };

	if (!n_whole || fraction[n_fraction] || (has_point && !n_fraction))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "expected a number, such as %s",
				 decimals ? "12.5" : "12");
	while (n_fraction && fraction[n_fraction - 1] == '0')
		n_fraction--;
	if (n_fraction > decimals)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the number has more than %u decimals", decimals);
	if (!digits_push(&value, 10, text, n_whole) ||
	    !digits_push(&value, 10, fraction, n_fraction))
		return too_large(err);
	for (size_t i = n_fraction; i < decimals; i++)
		if (!digits_push(&value, 10, "0", 1))
			return too_large(err);
	*ret = value;
	return 0;
}

int cell_uint256_parse(const char *text, uint8_t decimals, struct cell_uint256 *ret,
		       struct cell_error *err)
{
	struct cell_uint256 value = { 0 };

	if (decimals || !hex_len(text))
		return decimal_parse(text ?: "", decimals, ret, err);
	if (!digits_push(&value, 16, text + 2, hex_len(text)))
		return too_large(err);
	*ret = value;
	return 0;
}

int cell_int256_parse(const char *text, uint8_t decimals, struct cell_int256 *ret,
		      struct cell_error *err)
{
	const bool is_negative = text && *text == '-';
	struct cell_uint256 magnitude = { 0 };
	const int r =
		cell_uint256_parse(is_negative ? text + 1 : text, decimals, &magnitude, err);

	if (r < 0)
		return r;
	if (cell_int256_join(is_negative, magnitude, ret) < 0)
		return too_large(err);
	return 0;
}

static const char *number_format(bool is_negative, struct cell_uint256 a, unsigned decimals,
				 char *out)
{
	char *at = out + CELL_UINT256_TEXT_SIZE;

	*--at = '\0';
	for (unsigned i = 0; i < decimals; i++) {
		const char digit = digit_pop(&a);

		if (*at || digit != '0')
			*--at = digit;
	}
	if (*at)
		*--at = '.';
	do
		*--at = digit_pop(&a);
	while (!cell_uint256_is_zero(a));
	if (is_negative)
		*--at = '-';
	return memmove(out, at, strlen(at) + 1);
}

const char *cell_uint256_format(struct cell_uint256 a, uint8_t decimals,
				char out[CELL_UINT256_TEXT_SIZE])
{
	return number_format(false, a, decimals, out);
}

const char *cell_int256_format(struct cell_int256 a, uint8_t decimals,
			       char out[CELL_UINT256_TEXT_SIZE])
{
	return number_format(cell_int256_is_negative(a), cell_int256_magnitude(a), decimals,
			     out);
}

/* ---- bytes and addresses ---- */

int cell_chain_hex_parse(const char *text, uint8_t *ret_bytes, size_t len,
			 struct cell_error *err)
{
	if (hex_len(text) != 2 * len || (!len && strcmp(text ?: "", "0x") != 0))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "expected 0x and %zu hexadecimal digits", 2 * len);
	for (size_t i = 0; i < len; i++)
		ret_bytes[i] = (uint8_t)(digit_value(text[2 * i + 2]) << 4 |
					 digit_value(text[2 * i + 3]));
	return 0;
}

const char *cell_chain_hex_format(const uint8_t *bytes, size_t len, char *out)
{
	char *at = stpcpy(out, "0x");

	for (size_t i = 0; i < len; i++) {
		*at++ = HEXADECIMAL[bytes[i] >> 4];
		*at++ = HEXADECIMAL[bytes[i] & 0xf];
	}
	*at = '\0';
	return out;
}

const char *cell_chain_address_format(struct cell_chain_address address,
				      char out[CELL_CHAIN_ADDRESS_TEXT_SIZE])
{
	char *digits = out + 2;
	struct cell_bytes32 hash;

	(void)cell_chain_hex_format(address.bytes, sizeof address, out);
	hash = cell_keccak256(digits, strlen(digits));
	/* A letter is a capital if the hash has 8 or more in its place. */
	for (size_t i = 0; digits[i]; i++)
		if (digits[i] >= 'a' && (hash.bytes[i / 2] & (i % 2 ? 0x08 : 0x80)))
			digits[i] ^= LOWER_CASE;
	return out;
}

int cell_chain_address_parse(const char *text, struct cell_chain_address *ret,
			     struct cell_error *err)
{
	char checked[CELL_CHAIN_ADDRESS_TEXT_SIZE];
	struct cell_chain_address address;

	if (cell_chain_hex_parse(text, address.bytes, sizeof address, NULL) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "an address is 0x and 40 hexadecimal digits");
	if (strpbrk(text, "abcdef") && strpbrk(text, "ABCDEF") &&
	    strcmp(text, cell_chain_address_format(address, checked)) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the address has a wrong checksum; copy it again");
	*ret = address;
	return 0;
}
