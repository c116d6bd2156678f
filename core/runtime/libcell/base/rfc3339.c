#include <cell/internal/rfc3339.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define SECOND_NS 1000000000
/* Years 1 and 9999, as google/protobuf/timestamp.proto has them. */
#define TIMESTAMP_MIN INT64_C(-62135596800)
#define TIMESTAMP_MAX INT64_C(253402300799)
#define DURATION_MAX  INT64_C(315576000000)

/* VALUE with N digits, and then AFTER. Returns the end. printf() is too slow for this. */
static char *digits_write(char *out, int n, int value, char after)
{
	for (int i = n - 1; i >= 0; i--, value /= 10)
		out[i] = (char)('0' + value % 10);
	out[n] = after;
	return out + n + 1;
}

/* ".010", as few groups of three digits as hold NANOS; nothing for 0. Returns the NUL. */
static char *fraction_write(char *out, int32_t nanos)
{
	int n = 9;

	*out = nanos ? '.' : '\0';
	if (!nanos)
		return out;
	for (; nanos % 1000 == 0; nanos /= 1000)
		n -= 3;
	return digits_write(out + 1, n, nanos, '\0') - 1;
}

/* One to nine digits after a dot at *AT, which moves past them; no dot is 0. */
static bool fraction_read(const char **at, int32_t *ret_nanos)
{
	int32_t nanos = 0;
	int n = 0;

	if (**at != '.') {
		*ret_nanos = 0;
		return true;
	}
	for ((*at)++; **at >= '0' && **at <= '9'; (*at)++) {
		if (++n > 9)
			return false;
		nanos = nanos * 10 + (**at - '0');
	}
	if (n == 0)
		return false;
	for (; n < 9; n++)
		nanos *= 10;
	*ret_nanos = nanos;
	return true;
}

/* Exactly N digits at *AT, in MIN to MAX. */
static bool digits_read(const char **at, int n, int min, int max, int *ret)
{
	int value = 0;

	for (; n; n--, (*at)++) {
		if (**at < '0' || **at > '9')
			return false;
		value = value * 10 + (**at - '0');
	}
	*ret = value;
	return value >= min && value <= max;
}

static bool char_read(const char **at, char c)
{
	if (**at != c)
		return false;
	(*at)++;
	return true;
}

bool text_timestamp_write(char out[TEXT_TIME_SIZE], int64_t seconds, int32_t nanos)
{
	time_t at = (time_t)seconds;
	struct tm tm;

	if (seconds < TIMESTAMP_MIN || seconds > TIMESTAMP_MAX || nanos < 0 ||
	    nanos >= SECOND_NS || !gmtime_r(&at, &tm))
		return false;
	out = digits_write(out, 4, tm.tm_year + 1900, '-');
	out = digits_write(out, 2, tm.tm_mon + 1, '-');
	out = digits_write(out, 2, tm.tm_mday, 'T');
	out = digits_write(out, 2, tm.tm_hour, ':');
	out = digits_write(out, 2, tm.tm_min, ':');
	out = digits_write(out, 2, tm.tm_sec, '\0');
	memcpy(fraction_write(out - 1, nanos), "Z", sizeof "Z");
	return true;
}

/* "T07:08:09.5" */
static bool time_of_day_read(const char **at, enum time_syntax syntax, struct tm *tm,
			     int32_t *ret_nanos)
{
	const bool is_strict = syntax == TIME_STRICT;

	if (!**at || !strchr(is_strict ? "T" : "Tt ", **at))
		return false;
	(*at)++;
	if (!digits_read(at, 2, 0, 23, &tm->tm_hour) || !char_read(at, ':') ||
	    !digits_read(at, 2, 0, 59, &tm->tm_min))
		return false;
	*ret_nanos = 0;
	if (!char_read(at, ':'))
		return !is_strict;
	return digits_read(at, 2, 0, 59, &tm->tm_sec) && fraction_read(at, ret_nanos);
}

/* All of TEXT: "02", "0200" or "02:00". PostgreSQL adds seconds for old local times. */
static bool offset_read(const char *text, enum time_syntax syntax, int64_t *ret_seconds)
{
	int hours, minutes = 0, seconds = 0;
	bool has_colon;

	if (syntax == TIME_STRICT && strlen(text) != strlen("02:00"))
		return false;
	if (!digits_read(&text, 2, 0, 23, &hours))
		return false;
	has_colon = char_read(&text, ':');
	if ((has_colon || *text) && !digits_read(&text, 2, 0, 59, &minutes))
		return false;
	if (has_colon && char_read(&text, ':') && !digits_read(&text, 2, 0, 59, &seconds))
		return false;
	*ret_seconds = hours * 3600 + minutes * 60 + seconds;
	return !*text;
}

/* All of TEXT: "Z", or an offset east (+) or west (-) of Greenwich. */
static bool zone_read(const char *text, enum time_syntax syntax, int64_t *ret_seconds)
{
	const size_t n_blanks = syntax == TIME_STRICT ? 0 : strspn(text, " ");

	text += n_blanks;
	*ret_seconds = 0;
	if (strcmp(text, "Z") == 0)
		return true;
	if (strcmp(text, "z") == 0 || strcmp(text, "UTC") == 0)
		return syntax != TIME_STRICT;
	if (char_read(&text, '-')) {
		if (!offset_read(text, syntax, ret_seconds))
			return false;
		*ret_seconds = -*ret_seconds;
		return true;
	}
	if (char_read(&text, '+') || (syntax == TIME_IN_QUERY && n_blanks))
		return offset_read(text, syntax, ret_seconds);
	return false;
}

bool text_timestamp_read(int64_t *ret_seconds, int32_t *ret_nanos, const char *text,
			 enum time_syntax syntax)
{
	struct tm tm = { 0 }, normal;
	int64_t seconds, zone;
	int year, month;
	int32_t nanos;
	time_t at;

	if (!digits_read(&text, 4, 1, 9999, &year) || !char_read(&text, '-') ||
	    !digits_read(&text, 2, 1, 12, &month) || !char_read(&text, '-') ||
	    !digits_read(&text, 2, 1, 31, &tm.tm_mday) ||
	    !time_of_day_read(&text, syntax, &tm, &nanos) || !zone_read(text, syntax, &zone))
		return false;
	tm.tm_year = year - 1900;
	tm.tm_mon = month - 1;
	normal = tm;
	at = timegm(&normal);
	/* timegm() makes the 30th of February one of March. */
	if (normal.tm_mday != tm.tm_mday)
		return false;
	seconds = (int64_t)at - zone;
	if (seconds < TIMESTAMP_MIN || seconds > TIMESTAMP_MAX)
		return false;
	*ret_seconds = seconds;
	*ret_nanos = nanos;
	return true;
}

static const int64_t ticks_a_second[] = {
	[0] = 1, [3] = 1000, [6] = 1000000, [9] = SECOND_NS
};

bool text_ticks_write(char out[TEXT_TIME_SIZE], int64_t ticks, int digits)
{
	int64_t unit = ticks_a_second[digits], part = ticks % unit;

	if (!text_timestamp_write(out, ticks / unit - (part < 0), 0))
		return false;
	/* Always all digits, so that times sort as texts. */
	if (digits) {
		out += strlen(out) - 1;
		*out++ = '.';
		out = digits_write(out, digits, (int)(part < 0 ? part + unit : part), 'Z');
		*out = '\0';
	}
	return true;
}

bool text_ticks_read(int64_t *ret_ticks, const char *text, int digits,
		     enum time_syntax syntax)
{
	int64_t unit = ticks_a_second[digits], seconds;
	int32_t nanos;

	return text_timestamp_read(&seconds, &nanos, text, syntax) &&
	       !__builtin_mul_overflow(seconds, unit, &seconds) &&
	       !__builtin_add_overflow(seconds, nanos / (SECOND_NS / unit), ret_ticks);
}

bool text_duration_write(char out[TEXT_TIME_SIZE], int64_t seconds, int32_t nanos)
{
	bool is_negative = seconds < 0 || nanos < 0;
	char fraction[16];

	/* Both parts have one sign. */
	if (seconds < -DURATION_MAX || seconds > DURATION_MAX || nanos <= -SECOND_NS ||
	    nanos >= SECOND_NS || (seconds > 0 && nanos < 0) || (seconds < 0 && nanos > 0))
		return false;
	(void)fraction_write(fraction, nanos < 0 ? -nanos : nanos);
	(void)snprintf(out, TEXT_TIME_SIZE, "%s%lld%ss", is_negative ? "-" : "",
		       (long long)(seconds < 0 ? -seconds : seconds), fraction);
	return true;
}

bool text_duration_read(int64_t *ret_seconds, int32_t *ret_nanos, const char *text)
{
	bool is_negative = char_read(&text, '-');
	int64_t seconds = 0;
	int32_t nanos;

	if (*text < '0' || *text > '9')
		return false;
	for (; *text >= '0' && *text <= '9'; text++) {
		seconds = seconds * 10 + (*text - '0');
		if (seconds > DURATION_MAX)
			return false;
	}
	if (!fraction_read(&text, &nanos) || !char_read(&text, 's') || *text)
		return false;
	*ret_seconds = is_negative ? -seconds : seconds;
	*ret_nanos = is_negative ? -nanos : nanos;
	return true;
}

const char *time_print(char out[TEXT_TIME_SIZE], cell_time at)
{
	if (!text_timestamp_write(out, cell_time_seconds(at), cell_time_nanos(at)))
		(void)snprintf(out, TEXT_TIME_SIZE, "%" PRId64, at);
	return out;
}
