_Static_assert(sizeof(struct order) >= 16 &&
	__builtin_offsetof(struct order, amount) == 0 &&
	__builtin_offsetof(struct order, note) == 8,
	"struct order is laid out otherwise than cellc saw it");
extern const struct cell_message_type cell_order_type;
size_t cell_order_bound(const void *message);
uint8_t *cell_order_encode(const void *message, uint8_t *out);
void cell_order_init(void *message);
const uint8_t *cell_order_merge(struct cell_decoder *d, const uint8_t *at,
		const uint8_t *end, void *message);

