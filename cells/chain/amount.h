/* Amounts of wei and of tokens, which the tables keep as decimal text. Pure. */
#pragma once

#include <cell/chain.h>

/* TEXT is decimal, or hexadecimal behind "0x". */
bool amount_read(const char *text, struct cell_uint256 *ret_amount);
/* As people write it: "1500", "2.5e18", "0.1ether", "30gwei" or "7wei". It must be whole. */
bool amount_parse(const char *text, struct cell_uint256 *ret_amount);
/* A stored amount; "" is 0. */
struct cell_uint256 amount_of(const char *text);
/* The sum, or the largest amount if it does not fit. */
struct cell_uint256 amount_add(struct cell_uint256 a, struct cell_uint256 b);

/* These two return NULL without memory. A quantity is a number of JSON-RPC. */
const char *amount_text(struct cell_uint256 amount, struct cell_arena *arena);
const char *amount_quantity(struct cell_uint256 amount, struct cell_arena *arena);
