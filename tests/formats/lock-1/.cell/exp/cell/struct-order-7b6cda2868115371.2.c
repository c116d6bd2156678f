struct order_source;

/* In a handler: the client's next item, or NULL. It lives until the next. */
static inline __attribute__((unused)) struct order *order_recv(struct order_source *source)
{
	return (struct order *)cell_stream_recv((struct cell_stream *)source);
}

struct order_sink;

/* In a handler: send the client one more item. 0, or why there is no point. */
static inline __attribute__((unused)) int order_send(struct order_sink *sink,
		const struct order *item)
{
	return cell_stream_send((struct cell_stream *)sink, item);
}

