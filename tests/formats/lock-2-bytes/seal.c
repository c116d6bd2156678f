#include <cell/cell.h>

struct letter {
	bool has_seal;
	size_t n_seal;
	[[validate::length(2)]] const uint8_t *seal;
};
