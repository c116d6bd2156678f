#include <cell/internal/json/text.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- base64 -------------------------------------------------------------------- */

void text_base64_encode(char *out, const uint8_t *bytes, size_t len)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

	for (size_t i = 0; i < len; i += 3) {
		size_t left = len - i;
		uint32_t group = (uint32_t)bytes[i] << 16;

		if (left > 1)
			group |= (uint32_t)bytes[i + 1] << 8;
		if (left > 2)
			group |= bytes[i + 2];
		*out++ = digits[group >> 18];
		*out++ = digits[group >> 12 & 63];
		*out++ = left > 1 ? digits[group >> 6 & 63] : '=';
		*out++ = left > 2 ? digits[group & 63] : '=';
	}
	*out = '\0';
}

static int base64_digit(char c)
{
	if (c >= 'A' && c <= 'Z')
		return c - 'A';
	if (c >= 'a' && c <= 'z')
		return c - 'a' + 26;
	if (c >= '0' && c <= '9')
		return c - '0' + 52;
	if (c == '+' || c == '-')
		return 62;
	return c == '/' || c == '_' ? 63 : -1;
}

bool text_base64_decode(uint8_t *out, size_t *ret_len, const char *text, size_t len)
{
	uint32_t group = 0;
	size_t n_bits = 0, n = 0, padding = 0;

	while (len && padding < 2 && text[len - 1] == '=') {
		padding++;
		len--;
	}
	if (len % 4 == 1 || (padding && (len + padding) % 4 != 0))
		return false;
	for (size_t i = 0; i < len; i++) {
		int digit = base64_digit(text[i]);

		if (digit < 0)
			return false;
		group = group << 6 | (uint32_t)digit;
		n_bits += 6;
		if (n_bits >= 8) {
			n_bits -= 8;
			out[n++] = (uint8_t)(group >> n_bits);
		}
	}
	*ret_len = n;
	return true;
}

/* ---- numbers ------------------------------------------------------------------------ */

char *text_integer_write(char out[TEXT_NUMBER_SIZE], uint64_t value, bool is_signed)
{
	bool is_negative = is_signed && (int64_t)value < 0;
	char *at = out + TEXT_NUMBER_SIZE - 1;

	*at = '\0';
	if (is_negative)
		value = 0 - value;
	do
		*--at = (char)('0' + value % 10);
	while (value /= 10);
	if (is_negative)
		*--at = '-';
	return at;
}

/* Most numbers have few decimals. This writes them as "%.15g" does, in far less time. */
static bool short_decimal_write(char out[TEXT_NUMBER_SIZE], double value)
{
	const double magnitude = fabs(value);
	char whole[TEXT_NUMBER_SIZE];
	uint64_t millionths;

	if (value != 0 && !(magnitude >= 1e-4 && magnitude < 1e9))
		return false;
	millionths = (uint64_t)(int64_t)(magnitude * 1e6 + 0.25);
	if ((double)millionths / 1e6 != magnitude)
		return false;
	if (value < 0)
		*out++ = '-';
	out = stpcpy(out, text_integer_write(whole, millionths / 1000000, false));
	if (millionths % 1000000)
		*out++ = '.';
	for (uint32_t rest = millionths % 1000000; rest; rest = rest % 100000 * 10)
		*out++ = (char)('0' + rest / 100000);
	*out = '\0';
	return true;
}

void text_double_write(char out[TEXT_NUMBER_SIZE], double value)
{
	/* Many readers take "-0" for the integer 0. */
	if (value == 0 && signbit(value)) {
		(void)snprintf(out, TEXT_NUMBER_SIZE, "-0.0");
		return;
	}
	if (short_decimal_write(out, value))
		return;
	/* 15 digits always survive, 17 always suffice. */
	for (int digits = DBL_DIG; digits <= 17; digits++) {
		(void)snprintf(out, TEXT_NUMBER_SIZE, "%.*g", digits, value);
		if (strtod(out, NULL) == value)
			return;
	}
}

double text_float_as_double(float value)
{
	char text[TEXT_NUMBER_SIZE];

	for (int digits = FLT_DIG; digits <= 9; digits++) {
		(void)snprintf(text, sizeof text, "%.*g", digits, (double)value);
		if (strtof(text, NULL) == value)
			break;
	}
	return strtod(text, NULL);
}
