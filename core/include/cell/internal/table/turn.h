/* Turn.key of proto/table.proto, for a turn at a whole table. Pure. */
#pragma once

#include <cell/bytes.h>
#include <table.cell.h>

/* A zero byte, which begins no row, and the milliseconds that the turn is to last. */
#define TABLE_TURN_KEY_BYTES 5

static inline void turn_key_encode(uint32_t ms, uint8_t out[static TABLE_TURN_KEY_BYTES])
{
	out[0] = 0;
	cell_store_u32(out + 1, ms);
}

static inline bool turn_is_of_table(const struct table_turn *turn)
{
	return turn->n_key == TABLE_TURN_KEY_BYTES && turn->key[0] == 0;
}

static inline uint32_t turn_wanted_ms(const struct table_turn *turn)
{
	return cell_load_u32(turn->key + 1);
}
