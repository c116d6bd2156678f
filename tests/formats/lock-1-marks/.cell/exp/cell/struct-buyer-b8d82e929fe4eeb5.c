_Static_assert(sizeof(struct buyer) >= 16 &&
	__builtin_offsetof(struct buyer, id) == 0 &&
	__builtin_offsetof(struct buyer, mail) == 8,
	"struct buyer is laid out otherwise than cellc saw it");
static __attribute__((unused)) const struct cell_message_type cell_buyer_type;
static __attribute__((unused)) size_t cell_buyer_bound(const void *message);
static __attribute__((unused)) uint8_t *cell_buyer_encode(const void *message, uint8_t *out);
static __attribute__((unused)) void cell_buyer_init(void *message);
static __attribute__((unused)) const uint8_t *cell_buyer_merge(struct cell_decoder *d,
		const uint8_t *at, const uint8_t *end, void *message);

