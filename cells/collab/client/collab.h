/* Live documents. See collab-macros(7). */
#pragma once

#include <cell/linked.h>
#include <cell/stand_in.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The rights of a visitor in one document. */
enum collab_access { COLLAB_NONE, COLLAB_READ, COLLAB_WRITE };

/* --- what generated code calls --- */

/* As Shape of collab.proto. */
enum cell_collab_shape {
	CELL_COLLAB_PLAIN,
	CELL_COLLAB_TEXT,
	CELL_COLLAB_LIST,
	CELL_COLLAB_PRESENCE
};

enum cell_collab_type {
	CELL_COLLAB_BOOL,
	CELL_COLLAB_INT32,
	CELL_COLLAB_UINT32,
	CELL_COLLAB_INT64,
	CELL_COLLAB_UINT64,
	CELL_COLLAB_FLOAT,
	CELL_COLLAB_DOUBLE,
	CELL_COLLAB_STRING
};

/* PROGRAM is the project's cell. It counts for a test or a tool, which is no cell itself. */
struct cell_collab_member {
	const char *program, *kind, *name;
	enum cell_collab_shape shape;
	enum cell_collab_type type; /* of the value, or of each item */
	bool is_optional;
	size_t offset;
	size_t lead_offset; /* of its has_x or n_x */
};

struct cell_collab_kind {
	const char *program, *name;
	size_t size; /* of the struct */
	size_t n_members;
	const struct cell_collab_member *members;
};

/* Each struct NAME_peer has this layout, with the user's struct as its state. */
struct cell_collab_peer {
	uint64_t client;
	const char *user;
	const void *state;
};

/* The arguments of collab::live. Each pointer but KIND may be NULL. */
struct cell_collab_route {
	const char *kind, *write, *read;
	bool is_public;
	int (*access)(struct cell_call *call, const char *id, enum collab_access *ret_access);
	uint64_t recheck_ms;
};

extern const struct cell_message_type cell_collab_request_type __asm__(
	"libcell_collab_socket_request_type");
extern const struct cell_message_type cell_collab_reply_type __asm__(
	"libcell_collab_socket_reply_type");

/* At the start of the program: the documents of KIND belong to SUBJECT. */
int cell_collab_declare(struct cell_call *call, const struct cell_collab_kind *kind,
			const char *subject);

/* The handler of a WebSocket. */
int cell_collab_relay(struct cell_call *call, const struct cell_collab_route *route,
		      struct cell_stream *socket);

/* Unless SEEN is NULL, these wait until the result differs from the one that set it. */
int cell_collab_read(struct cell_call *call, const struct cell_collab_kind *kind,
		     const char *id, uint64_t *seen, void *ret_document);
int cell_collab_peers(struct cell_call *call, const struct cell_collab_kind *kind,
		      const char *id, uint64_t *seen, void *ret_peers, size_t *ret_n);

/* VALUE points to the member's C type. cell_collab_set() clears the member if it is NULL. */
int cell_collab_set(struct cell_call *call, const struct cell_collab_member *member,
		    const char *id, const void *value);
int cell_collab_insert(struct cell_call *call, const struct cell_collab_member *member,
		       const char *id, size_t at, const void *value);
int cell_collab_append(struct cell_call *call, const struct cell_collab_member *member,
		       const char *id, const void *value);
int cell_collab_delete(struct cell_call *call, const struct cell_collab_member *member,
		       const char *id, size_t at, size_t len);
int cell_collab_replace(struct cell_call *call, const struct cell_collab_member *member,
			const char *id, const char *old, const char *text);

#ifdef __cplusplus
}
#endif
