/* With SELLER a cell, and else its buyer. The other macros change the messages. */
#include <cell/market.h>
#include <stdio.h>

#ifndef SIDES
#define SIDES int32_t width, height
#endif
#ifndef UNITS
#define UNITS UNIT_METER, UNIT_FOOT
#endif

enum unit { UNITS };

struct [[cell::message]] box {
	enum unit unit;
	cell_time made;
	size_t n_labels;
	const int32_t *labels;
	SIDES;
};

struct [[cell::message]] parcel {
	struct box box;
};

#ifdef SELLER
[[cell::service("shapes")]];

[[cell::handler, market::offer(price = 1)]]
static int widen(struct cell_call *, const struct parcel *in, struct parcel *out)
{
	out->box.width = 2 * in->box.width;
	return 0;
}
#else
[[market::buy("shapes", budget = 100, timeout = "1m")]]
int shapes_widen(struct cell_call *call, const struct parcel *in, struct parcel *out);

int main(void)
{
	struct cell_call *call = cell_open("packer");
	struct parcel parcel = { .box.width = 21 };
	const int err = shapes_widen(call, &parcel, &parcel);

	if (!err)
		printf("%d\n", (int)parcel.box.width);
	return cell_exit(call, err);
}
#endif
