_Static_assert(sizeof(struct order) == 16 &&
	__builtin_offsetof(struct order, amount) == 0 &&
	__builtin_offsetof(struct order, note) == 8,
	"struct order is laid out otherwise than cellc saw it");
static __attribute__((unused)) const struct cell_message_type cell_order_type;
static __attribute__((unused)) size_t cell_order_bound(const void *message);
static __attribute__((unused)) uint8_t *cell_order_encode(const void *message, uint8_t *out);
static __attribute__((unused)) void cell_order_init(void *message);
static __attribute__((unused)) const uint8_t *cell_order_merge(struct cell_decoder *d,
		const uint8_t *at, const uint8_t *end, void *message);

