/* Numbers as spreadsheets show them: 1.234,50 and 1,234.50 and 1 234,50. */
#include <cell/internal/csv.h>

#include <string.h>

#define DIGITS "0123456789"

/* The size of the mark between two groups of digits at TEXT; 0: there is none. */
static size_t group_mark(const char *text, char decimal_mark)
{
	if (*text == '\'' || *text == (decimal_mark == '.' ? ',' : '.'))
		return 1;
	if (strncmp(text, "\u2019", 3) == 0)
		return 3;
	return csv_space(text, strnlen(text, 3));
}

/* Where the parts of a number lie in its text. */
struct number {
	bool is_negative;
	const char *whole, *fraction, *exponent; /* each ends where the next begins */
	unsigned n_marks;                        /* between groups */
};

/* The end of the whole part at TEXT: 1234567, 1,234,567 or India's 12,34,567. Or NULL. */
static const char *whole_end(const char *text, char mark, unsigned *ret_n_marks)
{
	size_t first = strspn(text, DIGITS), last = 3, inner = 0, size;
	const char *at = text + first, *group = at;
	unsigned n = 0;

	for (; (size = group_mark(at, mark)); n++) {
		if (first == 0 || first > 3 || *text == '0' || strncmp(at, group, size) != 0)
			return NULL;
		if (n == 1)
			inner = last;
		if (n >= 1 && (last != inner || inner < 2 || inner > 3 || first > inner))
			return NULL;
		last = strspn(at + size, DIGITS);
		at += size + last;
	}
	*ret_n_marks = n;
	return last == 3 ? at : NULL;
}

static bool number_read(struct number *number, const char *at, char mark)
{
	size_t sign = strncmp(at, "\u2212", 3) == 0 ? 3 : *at == '-' || *at == '+';

	number->is_negative = sign && *at != '+';
	number->whole = at + sign;
	number->fraction = at = whole_end(number->whole, mark, &number->n_marks);
	if (!at)
		return false;
	if (*at == mark)
		at += 1 + strspn(at + 1, DIGITS);
	number->exponent = at;
	if (number->whole == number->fraction && at - number->fraction < 2)
		return false;
	if (*at != 'e' && *at != 'E')
		return !*at;
	at += 1 + (at[1] == '+' || at[1] == '-');
	return *at && !at[strspn(at, DIGITS)];
}

char csv_number_mark(const char *text)
{
	struct number number;
	bool has_point, has_comma;

	if (!strpbrk(text, ".,"))
		return 0;
	has_point = number_read(&number, text, '.');
	has_comma = number_read(&number, text, ',');
	/* Groups and an exponent do not go together: 1.299E+05. */
	if (has_point && has_comma && strpbrk(text, "eE"))
		return strchr(text, '.') ? '.' : ',';
	return has_point && has_comma ? '?' : has_point ? '.' : has_comma ? ',' : 0;
}

bool csv_number(char *out, const char *text, char mark, bool is_whole)
{
	struct number number;
	const char *digits;
	size_t n_decimals;

	if (!number_read(&number, text, mark) || (number.n_marks && *number.exponent))
		return false;
	if (number.is_negative)
		*out++ = '-';
	digits = out;
	for (const char *at = number.whole; at < number.fraction; at++)
		if (strchr(DIGITS, *at) && (*at != '0' || out > digits))
			*out++ = *at;
	if (out == digits)
		*out++ = '0';
	digits = number.fraction + (*number.fraction == mark);
	n_decimals = (size_t)(number.exponent - digits);
	if (n_decimals && !(is_whole && strspn(digits, "0") == n_decimals)) {
		*out++ = '.';
		out = mempcpy(out, digits, n_decimals);
	}
	(void)stpcpy(out, number.exponent);
	return true;
}
