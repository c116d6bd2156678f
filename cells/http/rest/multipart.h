/* A body of multipart/form-data (RFC 7578), read as it comes. Any bytes are safe. Pure. */
#pragma once

#include <cell/codec.h>

/* Bytes of the headers of one part. */
#define MULTIPART_HEAD_MAX 8192

enum multipart_event {
	MULTIPART_MORE = 1, /* call again with more bytes behind those that are left */
	MULTIPART_PART,     /* a part begins: see name, filename and type */
	MULTIPART_PIECE,    /* some of its content */
	MULTIPART_END,
	MULTIPART_BROKEN
};

struct multipart {
	/* "" if the part has none. A file name of 255 characters may take 1,020 bytes. */
	char name[256], filename[1024], type[256];
	bool is_file;     /* it has a filename, even an empty one */
	bool wants_whole; /* the caller sets it to get the part in one piece */
	bool is_first;    /* the piece is the part's first */
	/* For the caller: the member and the index of the last file that had an index. */
	uint32_t last_field;
	uint64_t last_index;

	enum { AT_START, IN_PREAMBLE, AT_HEAD, AT_CONTENT, IN_CONTENT } state;
	char delimiter[4 + 70 + 1];
	size_t delimiter_len;
};

/* Begin a body with this Content-Type. False if TYPE names no boundary. */
bool multipart_init(struct multipart *m, const char *type);

/* Take the next event from the front of *BYTES. A piece points into them. */
enum multipart_event multipart_next(struct multipart *m, struct cell_bytes *bytes,
				    struct cell_bytes *ret_piece);
