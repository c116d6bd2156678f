_Static_assert(sizeof(struct buyer) >= 16 &&
	__builtin_offsetof(struct buyer, id) == 0 &&
	__builtin_offsetof(struct buyer, mail) == 8,
	"struct buyer is laid out otherwise than cellc saw it");
extern const struct cell_table cell_buyer_table;

/* Rows of buyer: `for (struct buyer *x; (x = buyer_next(&cursor)); )`, then buyer_end(). */
struct buyer_cursor {
	struct cell_cursor cursor;
};

/* What happened to a row. */
struct buyer_change {
	uint64_t at;                  /* the commit: a point to go on from */
	const struct buyer *before; /* NULL = there was none */
	const struct buyer *row;    /* NULL = it was deleted */
};

struct buyer_change_cursor {
	struct cell_cursor cursor;
	struct buyer_change change;
};
