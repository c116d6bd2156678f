#include "nested_token.h"

#include <cell/codec.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <float.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>

#define SKIP_DEPTH_MAX 100

static bool is_among(char c, const char *set)
{
	return c && strchr(set, c);
}

bool nested_take(struct nested_input *in, const char *word)
{
	size_t len = strlen(word);

	while (in->at < in->end && *in->at <= ' ' && is_among(*in->at, " \t\r\n"))
		in->at++;
	if ((size_t)(in->end - in->at) < len || memcmp(in->at, word, len) != 0)
		return false;
	in->at += len;
	return true;
}

bool nested_take_token(struct nested_input *in, struct nested_token *ret)
{
	ret->is_string = nested_take(in, "\"");
	ret->at = in->at;
	if (ret->is_string) {
		while (in->at < in->end && *in->at != '"')
			in->at += 1 + (*in->at == '\\' && in->at + 1 < in->end);
	} else if (!nested_take(in, "true") && !nested_take(in, "false") &&
		   !nested_take(in, "null")) {
		while (in->at < in->end && is_among(*in->at, "0123456789+-.eE"))
			in->at++;
	}
	ret->len = (size_t)(in->at - ret->at);
	return ret->is_string ? nested_take(in, "\"") : ret->len > 0;
}

static bool is_zero(struct nested_token token)
{
	if (token.is_string)
		return token.len == 0;
	return is_among(*token.at, "fn") || (token.len == 1 && *token.at == '0');
}

static bool skip(struct nested_input *in, unsigned depth, struct nested_skipped *ret)
{
	bool is_object = nested_take(in, "{");
	const char *close = is_object ? "}" : "]";
	struct nested_token token;

	if (!is_object && !nested_take(in, "[")) {
		if (!nested_take_token(in, &token))
			return false;
		ret->has_data |= !is_zero(token);
		return true;
	}
	if (nested_take(in, close))
		return true;
	/* The keys of a map are data, whatever their values are. */
	ret->has_data = true;
	do {
		if (is_object && !(nested_take_token(in, &token) && token.is_string &&
				   nested_take(in, ":")))
			return false;
		if (depth == SKIP_DEPTH_MAX || !skip(in, depth + 1, ret))
			return false;
		ret->n += depth == 0;
	} while (nested_take(in, ","));
	return nested_take(in, close);
}

bool nested_skip(struct nested_input *in, struct nested_skipped *ret)
{
	*ret = (struct nested_skipped){ 0 };
	return skip(in, 0, ret);
}

/* The number of the escape \uXXXX; 0 if there is none. */
static uint32_t take_unit(struct nested_input *in)
{
	uint32_t unit = 0;

	if (in->end - in->at < 6 || memcmp(in->at, "\\u", 2) != 0)
		return 0;
	for (int i = 2; i < 6; i++) {
		if (hex_digit(in->at[i]) < 0)
			return 0;
		unit = unit << 4 | (uint32_t)hex_digit(in->at[i]);
	}
	in->at += 6;
	return unit;
}

/* The character of the escape at IN; 0 if it is not valid. */
static uint32_t take_escape(struct nested_input *in)
{
	static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
	uint32_t high, low;

	if (is_among(in->at[1], letters)) {
		in->at += 2;
		return (uint8_t)meanings[strchr(letters, in->at[-1]) - letters];
	}
	high = take_unit(in);
	if (high < 0xd800 || high > 0xdbff)
		return high;
	low = take_unit(in);
	if (low < 0xdc00 || low > 0xdfff)
		return 0;
	return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

bool nested_unescape(struct nested_token token, char *out)
{
	struct nested_input in = { .at = token.at, .end = token.at + token.len };
	size_t len = 0;

	while (in.at < in.end) {
		uint32_t code;

		if (*in.at != '\\') {
			out[len++] = *in.at++;
			continue;
		}
		code = take_escape(&in);
		if (!code)
			return false;
		len += utf8_put(out + len, code);
	}
	out[len] = '\0';
	return cell_text_is_valid((const uint8_t *)out, len);
}

/* The C library has this locale built in, so it takes no memory. */
static locale_t locale_enter(void)
{
	return uselocale(newlocale(LC_ALL_MASK, "C", NULL));
}

static void locale_leave(locale_t before)
{
	freelocale(uselocale(before));
}

bool nested_real_parse(const char *text, bool is_float, double *ret)
{
	locale_t before = locale_enter();
	bool overflows;
	char *end;

	errno = 0;
	*ret = is_float ? strtof(text, &end) : strtod(text, &end);
	overflows = errno == ERANGE && isinf(*ret);
	locale_leave(before);
	return end != text && !*end && !overflows;
}

const char *nested_real_print(char out[static NESTED_NUMBER_SIZE], double real, bool is_float)
{
	locale_t before = locale_enter();
	double again;

	for (int digits = is_float ? FLT_DIG : DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++) {
		(void)snprintf(out, NESTED_NUMBER_SIZE, "%.*g", digits, real);
		if (nested_real_parse(out, is_float, &again) && again == real)
			break;
	}
	locale_leave(before);
	return out;
}
