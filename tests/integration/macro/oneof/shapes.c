/* The method `grow` answers each alternative of a shape with the next one. */
#include <cell/cell.h>

[[cell::service("shapes")]];

struct [[cell::message]] box {
	int32_t width;
};

struct [[cell::message, cell::oneof]] shape {
	enum { SHAPE_NONE, SHAPE_RADIUS, SHAPE_BOX, SHAPE_LABEL } kind;
	union {
		int32_t radius;
		struct box box;
		const char *label;
	};
};

[[cell::handler]]
static int grow(struct cell_call *call, const struct shape *in, struct shape *out)
{
	switch (in->kind) {
	case SHAPE_NONE: *out = (struct shape){ .kind = SHAPE_RADIUS, .radius = 0 }; break;
	case SHAPE_RADIUS:
		*out = (struct shape){ .kind = SHAPE_BOX, .box.width = in->radius + 2 };
		break;
	case SHAPE_BOX:
		out->kind = SHAPE_LABEL;
		out->label = cell_arena_printf(cell_arena(call), "w%d", in->box.width);
		break;
	default: out->kind = SHAPE_NONE;
	}
	return 0;
}
