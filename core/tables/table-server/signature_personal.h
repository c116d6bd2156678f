/* The steps of signature.h for a statement whose tables have personal data. */
#pragma once

#include <cell/internal/table/personal_sql.h>
#include <cell/internal/table/signature.h>

/* Rewrite `statement`. This sets `personal`, if the statement names such a table. */
int signature_personal_read(struct signature *q, enum sql_syntax syntax);
/* Make `in` and `out` what the database takes and gives. EXEC is NULL for a query. */
int signature_personal_finish(struct signature *q, struct sql_exec *exec);
/* An error at the byte OFFSET of `statement`, with or without `personal`. */
int signature_refuse_statement(struct signature *q, size_t offset, const char *message);

/* The arrays cell_parameters and cell_columns, and their personal parts. */
void signature_personal_put_parameters(struct signature *q, struct cell_piece *piece);
void signature_personal_put_results(struct signature *q, struct cell_piece *piece);
/* The text of the size of a stored result. */
void signature_personal_put_size(struct signature *q, struct cell_piece *piece);
/* The struct cell_sealed_query, under that name. */
void signature_personal_put(struct signature *q, struct cell_piece *piece);
