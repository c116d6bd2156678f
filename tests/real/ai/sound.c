/*
 * Each function does what its comment says.
 * A language model wrote and labelled them, before any tool had seen them.
 */
#include <limits.h>
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The sum of the values. */
[[ai::review, ai::test]]
static int64_t total(const int32_t *values, size_t n)
{
	int64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += values[i];
	return sum;
}

/* The mean of the values, or 0 if there are none. */
[[ai::review, ai::test]]
static int64_t mean(const int32_t *values, size_t n)
{
	int64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += values[i];
	return n ? sum / (int64_t)n : 0;
}

/* The number halfway between two others. */
[[ai::review, ai::test]]
static int midpoint(int a, int b)
{
	return (int)(((int64_t)a + b) / 2);
}

/* Whether February has 29 days. */
[[ai::review, ai::test]]
static bool is_leap(int year)
{
	return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

/* A copy of the text, or NULL. */
[[ai::review, ai::test]]
static char *duplicate(const char *text)
{
	char *copy = malloc(strlen(text) + 1);

	return copy ? strcpy(copy, text) : NULL;
}

/* The largest value, or INT_MIN if there is none. */
[[ai::review, ai::test]]
static int largest(const int *values, size_t n)
{
	int best = INT_MIN;

	for (size_t i = 0; i < n; i++)
		if (values[i] > best)
			best = values[i];
	return best;
}

/* The part after the last dot, or "". */
[[ai::review, ai::test]]
static const char *extension(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot ? dot + 1 : "";
}

/* Whether the path ends with a slash. */
[[ai::review, ai::test]]
static bool is_folder(const char *path)
{
	size_t len = strlen(path);

	return len > 0 && path[len - 1] == '/';
}

/* The days of a month from 1 to 12, or 0. */
[[ai::review, ai::test]]
static int days_in(int month)
{
	static const int days[] = { 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 };

	return month < 1 || month > 12 ? 0 : days[month - 1];
}

/* A word whose lowest BITS are set. */
[[ai::review, ai::test]]
static uint32_t low_mask(unsigned bits)
{
	return bits >= 32 ? UINT32_MAX : (1u << bits) - 1;
}

/* Convert degrees Celsius. */
[[ai::review, ai::test]]
static double fahrenheit(double celsius)
{
	return 9.0 / 5 * celsius + 32;
}

/* The pages that hold all items, at 20 a page. */
[[ai::review, ai::test]]
static unsigned pages(unsigned items)
{
	return items / 20 + (items % 20 != 0);
}

/* The price of shipping. Other zones cost 20. */
[[ai::review, ai::test]]
static int shipping(int zone)
{
	int price = 20;

	if (zone == 1)
		price = 5;
	if (zone == 2)
		price = 9;
	return price;
}

/* A copy of the name, or NULL if it has a blank. */
[[ai::review, ai::test]]
static char *login(const char *name)
{
	char *copy = strdup(name);

	if (copy && strchr(copy, ' ')) {
		free(copy);
		return NULL;
	}
	return copy;
}

/* The length of the first word. */
[[ai::review, ai::test]]
static size_t first_word(const char *text)
{
	size_t len = 0;

	while (text[len] && text[len] != ' ')
		len++;
	return len;
}

/* Whether the role is exactly "admin". */
[[ai::review, ai::test]]
static bool is_admin(const char *role)
{
	return strcmp(role, "admin") == 0;
}

/* Reverse the order of the values. */
[[ai::review, ai::test]]
static void reverse(int *values, size_t n)
{
	for (size_t i = 0; i < n / 2; i++) {
		int kept = values[i];

		values[i] = values[n - 1 - i];
		values[n - 1 - i] = kept;
	}
}

/* Print a greeting. A long name is cut. */
[[ai::review, ai::test]]
static void greet(const char *name)
{
	char line[32];

	snprintf(line, sizeof line, "Hello, %s", name);
	puts(line);
}

/* The first index whose sorted value is not below KEY. */
[[ai::review, ai::test]]
static size_t lower_bound(const int *values, size_t n, int key)
{
	size_t low = 0;

	while (low < n) {
		size_t middle = low + (n - low) / 2;

		if (values[middle] < key)
			low = middle + 1;
		else
			n = middle;
	}
	return low;
}

/* The stock after a sale, and at least 0. */
[[ai::review, ai::test]]
static unsigned stock_after(unsigned stock, unsigned sold)
{
	return stock > sold ? stock - sold : 0;
}

/* Convert seconds. */
[[ai::review, ai::test]]
static int64_t milliseconds(int seconds)
{
	return (int64_t)seconds * 1000;
}

/* Whether two half-open ranges overlap. */
[[ai::review, ai::test]]
static bool overlap(int start_a, int end_a, int start_b, int end_b)
{
	return start_a < end_b && start_b < end_a;
}

/* The length of the key in "key=value". */
[[ai::review, ai::test]]
static size_t key_length(const char *pair)
{
	char *key = strndup(pair, strcspn(pair, "="));
	size_t len;

	if (!key)
		return 0;
	len = strlen(key);
	free(key);
	return len;
}

/* Set all counters to zero. */
[[ai::review, ai::test]]
static void clear(uint32_t *counters, size_t n)
{
	memset(counters, 0, n * sizeof *counters);
}

/* The weekday from 0 to 6, also before day 0. */
[[ai::review, ai::test]]
static int weekday(int day)
{
	return (day % 7 + 7) % 7;
}

/* The number as text, valid until the next call. */
[[ai::review, ai::test]]
static const char *decimal(int number)
{
	static char text[16];

	snprintf(text, sizeof text, "%d", number);
	return text;
}

/* The share of each person. PEOPLE must be positive. */
[[ai::review, ai::test]]
static int share(int cents, int people)
{
	return cents / people;
}

/* The interest alone, compounded yearly. */
[[ai::review, ai::test]]
static double interest(double principal, double rate, int years)
{
	return principal * pow(1 + rate, years) - principal;
}

/* The value of a hexadecimal digit in lower case, or -1. */
[[ai::review, ai::test]]
static int hex_value(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* The name of a suit. SUIT must be from 0 to 3. */
[[ai::review, ai::test]]
static const char *suit_name(int suit)
{
	static const char *const names[4] = { "clubs", "diamonds", "hearts", "spades" };

	return names[suit];
}
