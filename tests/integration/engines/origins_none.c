/* With ld --wrap, this makes a program act as one whose runtime knows no origins. */
#include <cell/stream.h>
#include <query.cell.h>

typeof(cell_stream_open) __real_cell_stream_open, __wrap_cell_stream_open;
typeof(cell_stream_recv) __real_cell_stream_recv, __wrap_cell_stream_recv;

static struct cell_stream *asks_traits;

struct cell_stream *__wrap_cell_stream_open(struct cell_call *call, struct cell_ref *ref,
					    const struct cell_method *method, const void *in)
{
	struct query_request request;
	struct cell_stream *stream;

	asks_traits = NULL;
	if (method != &query_queries_methods[0])
		return __real_cell_stream_open(call, ref, method, in);
	request = *(const struct query_request *)in;
	request.origin = NULL;
	stream = __real_cell_stream_open(call, ref, method, &request);
	if (request.asks_traits)
		asks_traits = stream;
	return stream;
}

void *__wrap_cell_stream_recv(struct cell_stream *stream)
{
	struct query_item *item = __real_cell_stream_recv(stream);

	if (stream == asks_traits && item && item->traits)
		((struct query_traits *)item->traits)->now_us = 0;
	return item;
}
