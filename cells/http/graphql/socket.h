/*
 * GraphQL on a WebSocket, by the protocol of graphql-ws. The request's task reads the
 * messages (socket.c). Each operation runs in a branch of it, and writes its own results
 * (operation.c).
 */
#pragma once

#include "calls.h"
#include "params.h"

#include <cell/internal/condition.h>

/* Clients connect again after CLOSE_GOING_AWAY, CLOSE_TRY_LATER and CLOSE_FORBIDDEN. */
enum close_code {
	CLOSE_GOING_AWAY = 1001,
	CLOSE_TRY_LATER = 1013,
	CLOSE_BAD_MESSAGE = 4400,
	CLOSE_NO_INIT = 4401,
	CLOSE_FORBIDDEN = 4403,
	CLOSE_INIT_TIMEOUT = 4408,
	CLOSE_ID_TAKEN = 4409,
	CLOSE_SECOND_INIT = 4429,
};

struct socket {
	struct cell_call *call; /* the request's task */
	struct exchange *exchange;
	struct door *door;
	const struct graph *graph; /* as it was at the handshake */
	struct exchange head;      /* a copy, with the credential of connection_init */
	struct cell_arena arena;   /* has its headers */
	struct pass_stream pass;   /* cancels the task when that credential ends */
	bool is_acknowledged;
	struct task_lock writing;
	struct list operations;
	size_t n_operations;
};

struct operation {
	struct list node;
	struct socket *socket;
	struct cell_branch *branch;
	json_t *message; /* NULL once PARAMS, which points into it, has been used */
	size_t message_len;
	struct params params;
	bool is_done;
	char id[]; /* as JSON, with its quotes */
};

void socket_serve(struct cell_call *call, struct exchange *exchange, struct door *door,
		  const struct graph *graph);

/* Send a message. ID and PAYLOAD are JSON, or NULL. Waits while the client is behind. */
int socket_send(struct socket *socket, struct cell_call *call, const char *type,
		const char *id, const char *payload);

/* End the operation ID with one error. Waits. */
int socket_refuse(struct socket *socket, struct cell_call *call, const char *id,
		  struct refusal failure);

/* Close SOCKET, which ends all its operations. Never waits. Returns CELL_CANCELLED. */
int socket_close(struct socket *socket, enum close_code code, const char *why);

/* The function of the branch of OPERATION. */
int operation_run(struct cell_call *call, void *operation);
