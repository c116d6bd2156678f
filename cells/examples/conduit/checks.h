/*
 * RealWorld prescribes the words of these errors, so no validate:: rule can give them. Each
 * function returns 0, or CELL_INVALID_ARGUMENT.
 */
#pragma once

#include <cell/cell.h>

/* TEXT, the value of FIELD, must not be empty. */
int check_filled(struct cell_call *call, const char *field, const char *text);

int check_email(struct cell_call *call, const char *email);
int check_new_password(struct cell_call *call, const char *password);
