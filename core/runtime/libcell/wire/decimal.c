/* Arithmetic on a cell_decimal. It works on single digits, as on paper. */
#include <cell/internal/decimal_text.h>

#include <cell/error.h>
#include <stdlib.h>
#include <string.h>

#define LIMB_DIGITS 9
#define LIMB_BASE   1000000000u
/* A product has twice the digits of a decimal. */
#define WIDE_DIGITS (2 * CELL_DECIMAL_DIGITS + 1)

/* A result that may not fit yet. The lowest digit is first. */
struct wide {
	uint8_t digits[WIDE_DIGITS];
	int scale;
	bool is_negative;
};

static const uint32_t powers[LIMB_DIGITS] = { 1,      10,      100,      1000,     10000,
					      100000, 1000000, 10000000, 100000000 };

unsigned decimal_digit_at(const cell_decimal *number, int i)
{
	if (i < 0 || i >= CELL_DECIMAL_DIGITS)
		return 0;
	return number->limbs[i / LIMB_DIGITS] / powers[i % LIMB_DIGITS] % 10;
}

int decimal_digit_count(const cell_decimal *number)
{
	int n = CELL_DECIMAL_DIGITS;

	while (n && !number->limbs[n / LIMB_DIGITS - 1])
		n -= LIMB_DIGITS;
	while (n && !decimal_digit_at(number, n - 1))
		n--;
	return n;
}

/* NUMBER with SCALE. A smaller scale cuts digits off. False if it has too many. */
static bool widen(const cell_decimal *number, int scale, struct wide *ret)
{
	const int shift = scale - number->scale, n = decimal_digit_count(number);

	*ret = (struct wide){ .scale = scale, .is_negative = number->is_negative };
	if (!n)
		return true;
	if (n + shift >= WIDE_DIGITS)
		return false;
	for (int i = 0; i < n + shift; i++)
		ret->digits[i] = (uint8_t)decimal_digit_at(number, i - shift);
	return true;
}

static int narrow(const struct wide *wide, cell_decimal *ret)
{
	cell_decimal number = { .scale = (int16_t)wide->scale };

	if (abs(wide->scale) > CELL_DECIMAL_SCALE_MAX)
		return CELL_OUT_OF_RANGE;
	for (int i = 0; i < WIDE_DIGITS; i++) {
		if (!wide->digits[i])
			continue;
		if (i >= CELL_DECIMAL_DIGITS)
			return CELL_OUT_OF_RANGE;
		number.limbs[i / LIMB_DIGITS] += wide->digits[i] * powers[i % LIMB_DIGITS];
		number.is_negative = wide->is_negative;
	}
	*ret = number;
	return 0;
}

cell_decimal decimal_reduced(cell_decimal number)
{
	int scale = number.scale;
	struct wide wide;

	if (!decimal_digit_count(&number))
		return (cell_decimal){ 0 };
	while (scale > -CELL_DECIMAL_SCALE_MAX &&
	       !decimal_digit_at(&number, number.scale - scale))
		scale--;
	/* Fewer digits always fit. */
	(void)widen(&number, scale, &wide);
	(void)narrow(&wide, &number);
	return number;
}

/* ---- whole numbers ---- */

cell_decimal cell_decimal_from_units(int64_t units, uint8_t scale)
{
	cell_decimal number = { .scale = scale, .is_negative = units < 0 };
	uint64_t size = units < 0 ? 0 - (uint64_t)units : (uint64_t)units;

	for (int i = 0; size; i++, size /= LIMB_BASE)
		number.limbs[i] = (uint32_t)(size % LIMB_BASE);
	return number;
}

static bool has_digits_below(const cell_decimal *number, int place)
{
	for (int i = 0; i < place && i < CELL_DECIMAL_DIGITS; i++)
		if (decimal_digit_at(number, i))
			return true;
	return false;
}

int cell_decimal_to_units(cell_decimal number, uint8_t scale, int64_t *ret_units)
{
	const int lowest = number.scale - scale, sign = number.is_negative ? -1 : 1;
	int64_t units = 0;

	if (has_digits_below(&number, lowest))
		return CELL_OUT_OF_RANGE;
	for (int i = decimal_digit_count(&number) - 1; i >= lowest; i--)
		if (__builtin_mul_overflow(units, 10, &units) ||
		    __builtin_add_overflow(units, sign * (int)decimal_digit_at(&number, i),
					   &units))
			return CELL_OUT_OF_RANGE;
	*ret_units = units;
	return 0;
}

/* ---- order ---- */

static int size_compare(const cell_decimal *a, const cell_decimal *b)
{
	const int n_a = decimal_digit_count(a), n_b = decimal_digit_count(b);

	if (!n_a || !n_b)
		return n_a - n_b;
	if (n_a - a->scale != n_b - b->scale)
		return (n_a - a->scale) - (n_b - b->scale);
	for (int i = 1; i <= n_a || i <= n_b; i++) {
		const int order =
			(int)decimal_digit_at(a, n_a - i) - (int)decimal_digit_at(b, n_b - i);

		if (order)
			return order;
	}
	return 0;
}

int cell_decimal_compare(cell_decimal a, cell_decimal b)
{
	if (a.is_negative != b.is_negative)
		return a.is_negative ? -1 : 1;
	return a.is_negative ? size_compare(&b, &a) : size_compare(&a, &b);
}

/* ---- sums and products ---- */

/* Add OTHER to SUM, or subtract it if SIGN is -1. Then SUM must be the larger. */
static void digits_add(struct wide *sum, const struct wide *other, int sign)
{
	int carry = 0;

	for (int i = 0; i < WIDE_DIGITS; i++) {
		const int digit = sum->digits[i] + sign * other->digits[i] + carry;

		carry = (digit > 9) - (digit < 0);
		sum->digits[i] = (uint8_t)(digit - 10 * carry);
	}
}

int cell_decimal_add(cell_decimal a, cell_decimal b, cell_decimal *ret_sum)
{
	const int scale = a.scale > b.scale ? a.scale : b.scale;
	const bool a_is_larger = size_compare(&a, &b) >= 0;
	struct wide larger, smaller;

	if (!widen(a_is_larger ? &a : &b, scale, &larger) ||
	    !widen(a_is_larger ? &b : &a, scale, &smaller))
		return CELL_OUT_OF_RANGE;
	digits_add(&larger, &smaller, a.is_negative == b.is_negative ? 1 : -1);
	return narrow(&larger, ret_sum);
}

int cell_decimal_subtract(cell_decimal a, cell_decimal b, cell_decimal *ret_difference)
{
	b.is_negative = !b.is_negative;
	return cell_decimal_add(a, b, ret_difference);
}

int cell_decimal_multiply(cell_decimal a, cell_decimal b, cell_decimal *ret_product)
{
	const int n_a = decimal_digit_count(&a), n_b = decimal_digit_count(&b);
	struct wide product = { .scale = a.scale + b.scale,
				.is_negative = a.is_negative != b.is_negative };

	for (int i = 0; i < n_a; i++) {
		unsigned carry = 0;

		for (int k = 0; k < n_b || carry; k++) {
			carry += product.digits[i + k] +
				 decimal_digit_at(&a, i) * decimal_digit_at(&b, k);
			product.digits[i + k] = (uint8_t)(carry % 10);
			carry /= 10;
		}
	}
	return narrow(&product, ret_product);
}

/* ---- rounding ---- */

/* Whether NUMBER grows when it loses its N lowest digits. */
static bool rounds_up(const cell_decimal *number, int n, enum cell_rounding rounding)
{
	const unsigned first = decimal_digit_at(number, n - 1);

	switch (rounding) {
	case CELL_ROUND_HALF_UP: return first >= 5;
	case CELL_ROUND_HALF_EVEN:
		if (first != 5)
			return first > 5;
		return has_digits_below(number, n - 1) || decimal_digit_at(number, n) % 2;
	case CELL_ROUND_UP: return has_digits_below(number, n);
	case CELL_ROUND_DOWN: break;
	}
	return false;
}

int cell_decimal_round(cell_decimal number, int scale, enum cell_rounding rounding,
		       cell_decimal *ret_number)
{
	static const struct wide one = { .digits = { 1 } };
	struct wide rounded;

	if ((unsigned)rounding > CELL_ROUND_UP)
		return CELL_INVALID_ARGUMENT;
	if (scale < -CELL_DECIMAL_SCALE_MAX || scale > CELL_DECIMAL_SCALE_MAX ||
	    !widen(&number, scale, &rounded))
		return CELL_OUT_OF_RANGE;
	if (rounds_up(&number, number.scale - scale, rounding))
		digits_add(&rounded, &one, 1);
	return narrow(&rounded, ret_number);
}
