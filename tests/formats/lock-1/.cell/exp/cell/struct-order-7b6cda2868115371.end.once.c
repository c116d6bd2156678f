__attribute__((weak)) size_t cell_order_bound(const void *message)
{
	const struct order *m = message;
	uint64_t size = 17;

	size += cell_bound_string(m->note);
	return cell_bound_end(size);
}

__attribute__((weak)) uint8_t *cell_order_encode(const void *message, uint8_t *out)
{
	const struct order *m = message;

	if (m->amount) {
		*out++ = 8;
		out = cell_encode_int32(out, m->amount);
	}
	if (m->note && *m->note) {
		*out++ = 26;
		out = cell_encode_string(out, m->note);
	}
	return out;
}

__attribute__((weak)) void cell_order_init(void *message)
{
	*(struct order *)message = (struct order){
		.note = "",
	};
}

static const char cell_order_names[] =
	"Order\0"
	"1:amount "
	"3:note ";

__attribute__((weak)) const uint8_t *cell_order_merge(struct cell_decoder *d,
		const uint8_t *at, const uint8_t *end, void *message)
{
	struct order *m = message;
	uint32_t tag;

	while (at < end) {
		tag = *at++;
		*d->late = 0;
		switch (tag) {
		case 8: /* amount */
			at = cell_decode_int32(at, end, &m->amount);
			break;
		case 26: /* note */
			at = cell_decode_string(d, at, end, &m->note);
			break;
		default:
			at = cell_decode_unknown(d, at, end, (uint8_t)tag);
			break;
		}
		if (CELL_UNLIKELY(!at))
			return cell_decode_fail(d, cell_order_names, tag);
	}
	return at;
}

static const uint8_t cell_order_descriptor[37] = {
	10,5,79,114,100,101,114,18,14,10,6,97,109,111,117,110,116,24,1,32,
	1,40,5,18,12,10,4,110,111,116,101,24,3,32,1,40,9,
};

static const char *const cell_order_docs[] = {
	(const char *)0,
	(const char *)0,
	(const char *)0,
};

static const struct cell_message_schema cell_order_schema = {
	.descriptor = cell_order_descriptor,
	.descriptor_len = sizeof cell_order_descriptor,
	.docs = cell_order_docs,
	.n_docs = 3,
};

static int cell_order_decode(void *message, const uint8_t *bytes, size_t len,
		unsigned flags, struct cell_arena *arena, struct cell_error *err)
{
	struct cell_decoder d;

	cell_decode_begin(&d, flags, arena, err);
	cell_order_init(message);
	if (!len)
		return 0;
	return cell_decode_end(&d, cell_order_merge(&d, bytes, bytes + len, message));
}

__attribute__((weak)) const struct cell_message_type cell_order_type = {
	.name = cell_order_names,
	.size = sizeof(struct order),
	.bound = cell_order_bound,
	.encode = cell_order_encode,
	.decode = cell_order_decode,
	.schema = &cell_order_schema,
	.shape = "1 int32 amount; 3 string note",
};

