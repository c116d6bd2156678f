/* Statements of this node's programs that name something that the server lacks. */
#pragma once

#include "../pg/pg.h"

#include <cell/error.h>

struct broken {
	struct broken_statement *first;
	unsigned n;
	bool is_looking;
	struct cell_error trouble; /* of the last look */
};

/* TEXT of CALL's peer has just failed in SESSION. Remember it, if that is the reason. */
void broken_note(struct broken *broken, struct cell_call *call,
		 const struct pg_session *session, const char *text);

/* For health: prepare them again, and name one that still fails. Otherwise NULL. Waits. */
const char *broken_trouble(struct broken *broken, struct cell_call *call, struct pg *pg);

void broken_deinit(struct broken *broken);
