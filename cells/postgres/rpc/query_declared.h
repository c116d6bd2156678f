/*
 * What a statement's result does not say, and the declarations of tables do: the numbers of
 * an enum's labels, and which columns are encrypted.
 */
#pragma once

#include "../postgres.h"
#include "query.h"

/* The column of TABLE that has the enum TYPE, or a list of it; NULL if none has. */
const struct table_column *query_enum_in(const struct table_table *table,
					 const struct type *type);
/* The same among all provisioned tables. *RET lives in CALL. */
int query_enum(struct cell_call *call, struct pg_session *session, const struct type *type,
	       const struct table_column **ret);

/* Which of a statement's columns is the one called NAME of the same table as column I; or -1.
 */
int query_sibling(const struct pg_described *described, size_t i, const char *name);

/* An encrypted column among a statement's, with the key of its row. */
struct query_sealed {
	struct driver_view
		*view; /* for driver_view_unref(); NULL = the column is taken as it comes */
	size_t column;     /* of the view */
	int *keys;         /* for each column of the key: which of the statement's it is */
};

/* Whether column I of the statement is one that the caller may have decrypted. */
int query_sealed_find(struct cell_call *call, struct postgres *postgres,
		      struct pg_session *session, const struct pg_described *described,
		      size_t i, struct query_sealed *ret);
/* The value of that column in ROW of RESULT, decrypted. */
int query_sealed_open(struct cell_call *call, const struct postgres *postgres,
		      const struct query_sealed *sealed, const struct pg_result *result,
		      size_t row, size_t i, struct value *ret);
