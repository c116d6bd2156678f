/* Ethereum's recursive length prefix encoding. The buffer remembers a failure. Pure. */
#pragma once

#include <cell/chain.h>
#include <cell/internal/strbuf.h>

void rlp_put_bytes(struct strbuf *out, const uint8_t *bytes, size_t len);
void rlp_put_number(struct strbuf *out, struct cell_uint256 number);
/* ITEMS has the encoded items of the list. */
void rlp_put_list(struct strbuf *out, const struct strbuf *items);
