/* Brings the tables that older releases have made up to date. */
#pragma once

#include "pg/pg.h"

/* The schema `cell` must exist. A change that the server refuses is logged, and left out. */
void upgrade_tables(struct cell_call *call, struct pg_session *session);
