/*
 * Values that the proto3 JSON mapping spells as text: bytes as base64, times and durations,
 * and floats in as few digits as bring back the same number. Pure.
 */
#pragma once

#include <cell/internal/rfc3339.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bytes of LEN bytes in base64, its NUL included. */
#define TEXT_BASE64_SIZE(len) (((len) + 2) / 3 * 4 + 1)

/* Write LEN bytes at OUT, which has TEXT_BASE64_SIZE(LEN) bytes of room. */
void text_base64_encode(char *out, const uint8_t *bytes, size_t len);

/*
 * Read LEN characters of base64: the standard alphabet or the one for URLs, with or without
 * padding. OUT has room for LEN / 4 * 3 + 3 bytes. False if it is none.
 */
bool text_base64_decode(uint8_t *out, size_t *ret_len, const char *text, size_t len);

/* Room for any number below. */
#define TEXT_NUMBER_SIZE 32

/* VALUE in decimal, at the end of OUT. Returns where it begins. */
char *text_integer_write(char out[TEXT_NUMBER_SIZE], uint64_t value, bool is_signed);

/* The shortest decimal that reads back as VALUE (finite). */
void text_double_write(char out[TEXT_NUMBER_SIZE], double value);

/* VALUE's shortest decimal as a float, as a double: 0.1f gives 0.1. */
double text_float_as_double(float value);
