_Static_assert(sizeof(struct item) == 24 &&
	__builtin_offsetof(struct item, id) == 0 &&
	__builtin_offsetof(struct item, has_name) == 8 &&
	__builtin_offsetof(struct item, name) == 16,
	"struct item is laid out otherwise than cellc saw it");
extern const struct cell_table cell_item_table;

/* Rows of item: `for (struct item *x; (x = item_next(&cursor)); )`, then item_end(). */
struct item_cursor {
	struct cell_cursor cursor;
};

/* What happened to a row. */
struct item_change {
	uint64_t at;                  /* the commit: a point to go on from */
	const struct item *before; /* NULL = there was none */
	const struct item *row;    /* NULL = it was deleted */
};

struct item_change_cursor {
	struct cell_cursor cursor;
	struct item_change change;
};
