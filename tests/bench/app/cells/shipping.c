#include <cell/cell.h>

[[cell::service("shipping")]];

struct [[cell::message]] parcel {
	uint32_t user;
	uint32_t pieces;
};

struct [[cell::message]] money {
	uint32_t cents;
};

[[cell::handler]] static int quote(struct cell_call *, const struct parcel *in,
				   struct money *out)
{
	uint32_t zone = 1 + in->user % 5;

	out->cents = 399 + 45 * zone * in->pieces;
	return 0;
}
