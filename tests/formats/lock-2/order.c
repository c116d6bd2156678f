#include <cell/cell.h>

struct [[cell::message]] order {
	int32_t nick;
	int32_t zone;
};
