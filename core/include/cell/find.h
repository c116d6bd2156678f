/*
 * The conditions of db::find; see db-find(7). cellc includes this header only where that
 * attribute stands, so other programs may use its names.
 */
#pragma once

#include <cell/codec.h>
#include <cell/decimal.h>
#include <cell/table.h>

/* Only C has attributes of cellc. */
#ifndef __cplusplus

/* clang-format off */

/* A condition is an initializer. The type of its value decides which members take it. */
#define DB_EQ(...) { .test = CELL_FIND_TEST(CELL_FIND_EQ, (__VA_ARGS__)) }
#define DB_NE(...) { .test = CELL_FIND_TEST(CELL_FIND_NE, (__VA_ARGS__)) }
#define DB_LT(...) { .test = CELL_FIND_TEST(CELL_FIND_LT, (__VA_ARGS__)) }
#define DB_LE(...) { .test = CELL_FIND_TEST(CELL_FIND_LE, (__VA_ARGS__)) }
#define DB_GT(...) { .test = CELL_FIND_TEST(CELL_FIND_GT, (__VA_ARGS__)) }
#define DB_GE(...) { .test = CELL_FIND_TEST(CELL_FIND_GE, (__VA_ARGS__)) }
#define DB_PREFIX(text) { .test = CELL_FIND_TEXT_TEST(CELL_FIND_PREFIX, (text)) }
#define DB_NULL { .test = { .is = { .op = CELL_FIND_NULL } } }
#define DB_NOT_NULL { .test = { .is = { .op = CELL_FIND_NOT_NULL } } }

/* Two of the above. */
#define DB_AND(a, b) { .both = { a, b } }
#define DB_BETWEEN(low, high) DB_AND(DB_GE(low), DB_LE(high))

/* clang-format on */

/* Give MEMBER a condition later. */
#define DB_SET(member, ...) ((member) = (__typeof__(member))__VA_ARGS__)

/* A value for a member of bytes. */
#define DB_BYTES(n, bytes) ((struct cell_bytes){ .len = (n), .at = (bytes) })

/* For one member of `order_by`. */
enum cell_find_order { DB_ASC = 1, DB_DESC };

/* --- what generated code calls --- */

enum cell_find_operator {
	CELL_FIND_EQ = 1,
	CELL_FIND_NE,
	CELL_FIND_LT,
	CELL_FIND_LE,
	CELL_FIND_GT,
	CELL_FIND_GE,
	CELL_FIND_PREFIX,
	CELL_FIND_NULL,
	CELL_FIND_NOT_NULL
};

struct cell_find_test {
	enum cell_find_operator op; /* 0 = no test */
	bool is_negative;           /* of an integer: it is an int64_t */
	union {
		uint64_t integer;
		double real;
		const char *text;
		struct cell_bytes bytes;
		cell_decimal decimal;
	};
};

/*
 * Structs for each kind of value, so that the compiler checks it. The empty array makes it
 * complain of `.age = 0`, which would otherwise mean no condition. cellc knows the array's
 * name, and makes gcc's warning an error.
 */
#define CELL_FIND_KIND(kind)                                                                 \
	struct cell_find_##kind##_test {                                                     \
		struct cell_find_test is;                                                    \
	};                                                                                   \
	struct cell_find_##kind {                                                            \
		__extension__ int cell_write_db_eq[0];                                       \
		struct cell_find_##kind##_test test;                                         \
		struct {                                                                     \
			__extension__ int cell_write_db_eq[0];                               \
			struct cell_find_##kind##_test test;                                 \
		} both[2];                                                                   \
	}

CELL_FIND_KIND(integer);
CELL_FIND_KIND(real);
CELL_FIND_KIND(text);
CELL_FIND_KIND(bytes);
CELL_FIND_KIND(decimal);

#define CELL_FIND_OF(name, type, kind, ...)                                                  \
	static inline struct cell_find_##kind##_test cell_find_of_##name(                    \
		enum cell_find_operator op, type value)                                      \
	{                                                                                    \
		return (struct cell_find_##kind##_test){ { .op = op, __VA_ARGS__ } };        \
	}

CELL_FIND_OF(signed, int64_t, integer, .is_negative = value < 0, .integer = (uint64_t)value)
CELL_FIND_OF(unsigned, uint64_t, integer, .integer = value)
CELL_FIND_OF(real, double, real, .real = value)
CELL_FIND_OF(text, const char *, text, .text = value)
CELL_FIND_OF(bytes, struct cell_bytes, bytes, .bytes = value)
CELL_FIND_OF(decimal, cell_decimal, decimal, .decimal = value)

#define CELL_FIND_TEST(op, value)                                                            \
	_Generic(value,                                                                      \
		bool: cell_find_of_unsigned,                                                 \
		signed char: cell_find_of_signed,                                            \
		short: cell_find_of_signed,                                                  \
		int: cell_find_of_signed,                                                    \
		long: cell_find_of_signed,                                                   \
		long long: cell_find_of_signed,                                              \
		unsigned char: cell_find_of_unsigned,                                        \
		unsigned short: cell_find_of_unsigned,                                       \
		unsigned: cell_find_of_unsigned,                                             \
		unsigned long: cell_find_of_unsigned,                                        \
		unsigned long long: cell_find_of_unsigned,                                   \
		float: cell_find_of_real,                                                    \
		double: cell_find_of_real,                                                   \
		char *: cell_find_of_text,                                                   \
		const char *: cell_find_of_text,                                             \
		struct cell_bytes: cell_find_of_bytes,                                       \
		cell_decimal: cell_find_of_decimal)(op, value)

#define CELL_FIND_TEXT_TEST(op, value)                                                       \
	_Generic(value, char *: cell_find_of_text, const char *: cell_find_of_text)(op, value)

#define CELL_FIND_TESTS_MAX 3
#define CELL_FIND_TESTS(member)                                                              \
	&(member).test.is, &(member).both[0].test.is, &(member).both[1].test.is

struct cell_find_member {
	unsigned column;            /* its index in the table's columns */
	enum cell_find_order order; /* 0 = none */
	const struct cell_find_test *tests[CELL_FIND_TESTS_MAX];
};

struct cell_find {
	const struct cell_find_member *members;
	size_t n_members;
	uint64_t limit; /* rows; 0 = all */
};

struct cell_sealed_table;

/* As cell_table_scan() and cell_sealed_scan(). FIND and its values are copied. */
struct cell_cursor cell_table_find(struct cell_call *call, const struct cell_table *table,
				   const struct cell_find *find);
struct cell_cursor cell_sealed_find(struct cell_call *call,
				    const struct cell_sealed_table *sealed,
				    const struct cell_find *find);

#endif
