#include <assert.h>
#include <cell/cell.h>
#include <math.h>

int square(int n);

enum color { RED, GREEN = 5 };

struct [[cell::message]] point {
	int32_t x;
	const char *label;
};

struct [[cell::message]] all {
	bool flag;
	uint32_t count;
	int64_t low;
	uint64_t high;
	float half;
	double real;
	enum color color;
	cell_time seen_at;
	char code[4];
	uint8_t block[2];
	size_t n_data;
	const uint8_t *data;
	bool has_maybe;
	int32_t maybe;
	struct point inner;
	const struct point *other;
	size_t n_points;
	const struct point *points;
	size_t n_words;
	const char *const *words;
	size_t n_parts;
	const struct cell_bytes *parts;
};

[[web::wasm]]
static int copy_all(const struct all *in, struct all *out)
{
	*out = *in;
	return 0;
}

/* A copy would hide a mistake that both directions share. */
[[web::wasm]]
static int print(struct cell_call *call, const struct all *in, struct point *out)
{
	out->label = cell_arena_printf(cell_arena(call), "%" PRId64 " %.1f %d %" PRId64 " %s %zu %d",
				       in->low, pow(in->real, in->half), in->color, in->seen_at,
				       in->words[1], in->parts[0].len, in->parts[0].at[1]);
	return 0;
}

[[web::wasm]]
static int squares(struct cell_call *call, const struct point *in, struct all *out)
{
	int err = 0;

	assert(in->x != 13);
	if (in->x < 0)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "%d is negative", in->x);
	for (int i = 0; !err && i < in->x; i++)
		err = cell_append(call, out->n_points, out->points, (struct point){ .x = square(i) });
	return err;
}
