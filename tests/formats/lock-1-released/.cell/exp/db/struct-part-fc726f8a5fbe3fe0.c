_Static_assert(sizeof(struct part) == 16 &&
	__builtin_offsetof(struct part, id) == 0 &&
	__builtin_offsetof(struct part, whole) == 8,
	"struct part is laid out otherwise than cellc saw it");
extern const struct cell_table cell_part_table;

/* Rows of part: `for (struct part *x; (x = part_next(&cursor)); )`, then part_end(). */
struct part_cursor {
	struct cell_cursor cursor;
};

/* What happened to a row. */
struct part_change {
	uint64_t at;                  /* the commit: a point to go on from */
	const struct part *before; /* NULL = there was none */
	const struct part *row;    /* NULL = it was deleted */
};

struct part_change_cursor {
	struct cell_cursor cursor;
	struct part_change change;
};
