struct buyer_source;

/* In a handler: the client's next item, or NULL. It lives until the next. */
static inline __attribute__((unused)) struct buyer *buyer_recv(struct buyer_source *source)
{
	return (struct buyer *)cell_stream_recv((struct cell_stream *)source);
}

struct buyer_sink;

/* In a handler: send the client one more item. 0, or why there is no point. */
static inline __attribute__((unused)) int buyer_send(struct buyer_sink *sink,
		const struct buyer *item)
{
	return cell_stream_send((struct cell_stream *)sink, item);
}

