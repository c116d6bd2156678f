/* Streams without waiting: for a handler that moves items both ways. */
#pragma once

struct cell_stream;

enum stream_state {
	STREAM_READABLE = 1, /* an item has arrived */
	STREAM_AT_END = 2,   /* all items have been read */
	STREAM_WRITABLE = 4, /* there is credit for an item */
	STREAM_DONE = 8,     /* a client's call has its status; items may be left to read */
	STREAM_HEADED = 16,  /* cell_stream_headers() would not wait */
	STREAM_LEAVING =
		32, /* on the channel http: the server drains, and waits for this call */
	STREAM_REFUSED = 64 /* the server has not begun this call, and never will */
};

/*
 * The bits of enum stream_state that hold now. From the first poll on, a change wakes any
 * wait of the stream's call, which then returns 0 early. So one handler can wait for several
 * streams, or for a stream and an event.
 */
unsigned stream_poll(struct cell_stream *stream);
