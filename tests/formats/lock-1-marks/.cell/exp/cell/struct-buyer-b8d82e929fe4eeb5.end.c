static __attribute__((unused)) size_t cell_buyer_bound(const void *message)
{
	const struct buyer *m = message;
	uint64_t size = 17;

	size += cell_bound_string(m->mail);
	return cell_bound_end(size);
}

static __attribute__((unused)) uint8_t *cell_buyer_encode(const void *message, uint8_t *out)
{
	const struct buyer *m = message;

	if (m->id) {
		*out++ = 8;
		out = cell_encode_uint64(out, m->id);
	}
	if (m->mail && *m->mail) {
		*out++ = 18;
		out = cell_encode_string(out, m->mail);
	}
	return out;
}

static __attribute__((unused)) void cell_buyer_init(void *message)
{
	*(struct buyer *)message = (struct buyer){
		.mail = "",
	};
}

static const char cell_buyer_names[] =
	"Buyer\0"
	"1:id "
	"2:mail ";

static __attribute__((unused)) const uint8_t *cell_buyer_merge(struct cell_decoder *d,
		const uint8_t *at, const uint8_t *end, void *message)
{
	struct buyer *m = message;
	uint32_t tag;

	while (at < end) {
		tag = *at++;
		*d->late = 0;
		switch (tag) {
		case 8: /* id */
			at = cell_decode_uint64(at, end, &m->id);
			break;
		case 18: /* mail */
			at = cell_decode_string(d, at, end, &m->mail);
			break;
		default:
			at = cell_decode_unknown(d, at, end, (uint8_t)tag);
			break;
		}
		if (CELL_UNLIKELY(!at))
			return cell_decode_fail(d, cell_buyer_names, tag);
	}
	return at;
}

static const uint8_t cell_buyer_descriptor[33] = {
	10,5,66,117,121,101,114,18,10,10,2,105,100,24,1,32,1,40,4,18,
	12,10,4,109,97,105,108,24,2,32,1,40,9,
};

static const char *const cell_buyer_docs[] = {
	(const char *)0,
	(const char *)0,
	(const char *)0,
};

static const struct cell_message_schema cell_buyer_schema = {
	.descriptor = cell_buyer_descriptor,
	.descriptor_len = sizeof cell_buyer_descriptor,
	.docs = cell_buyer_docs,
	.n_docs = 3,
};

static int cell_buyer_decode(void *message, const uint8_t *bytes, size_t len,
		unsigned flags, struct cell_arena *arena, struct cell_error *err)
{
	struct cell_decoder d;

	cell_decode_begin(&d, flags, arena, err);
	cell_buyer_init(message);
	if (!len)
		return 0;
	return cell_decode_end(&d, cell_buyer_merge(&d, bytes, bytes + len, message));
}

static __attribute__((unused)) const struct cell_message_type cell_buyer_type = {
	.name = cell_buyer_names,
	.size = sizeof(struct buyer),
	.bound = cell_buyer_bound,
	.encode = cell_buyer_encode,
	.decode = cell_buyer_decode,
	.schema = &cell_buyer_schema,
	.shape = "1 uint64 id; 2 string mail",
};

