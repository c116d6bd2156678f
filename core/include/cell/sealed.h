/*
 * Tables with personal data. Programs use the generated functions; see db-personal(7).
 *
 * The struct cell_table of such a table describes a *stored row*: the user's struct, then a
 * struct cell_sealed_value for each personal member, then the stamp. So transactions, caches
 * and indexes handle only sealed bytes. These functions convert between the two forms.
 */
#pragma once

#include <cell/linked.h>
#include <cell/personal.h>
#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

struct cell_sealed_value {
	bool has_clear; /* the database has the member itself, from before the mark */
	bool has_envelope, has_hash;
	size_t n_envelope;
	const uint8_t *envelope;
	uint8_t hash[CELL_PERSONAL_HASH_BYTES];
};

/* Places in a stored row whose struct has SIZE bytes and N personal members. */
#define CELL_SEALED_VALUE(size, i)                                                           \
	((((size) + 7) & ~(size_t)7) + (i) * sizeof(struct cell_sealed_value))
#define CELL_SEALED_AT(size, i, member)                                                      \
	(CELL_SEALED_VALUE(size, i) + __builtin_offsetof(struct cell_sealed_value, member))
#define CELL_SEALED_SIZE(size, n) (CELL_SEALED_VALUE(size, n) + 8)

struct cell_sealed_member {
	struct cell_column column;             /* as the struct has it, with the number 1 */
	uint32_t envelope_number, hash_number; /* of its hidden columns; 0 = none */
	bool is_audited;
};

struct cell_sealed_row {
	size_t size; /* of the user's struct */
	const struct cell_sealed_member *members;
	size_t n_members;
};

/* One more of enum cell_linked_kind. */
enum { CELL_LINKED_SEALED = 40 };

struct cell_sealed_table {
	struct cell_linked linked;
	const struct cell_table *table;
	struct cell_sealed_row row;
	const char *store, *kind;          /* of its subjects */
	const struct cell_column *subject; /* it has their id */
	bool makes_subjects;               /* an inserted row is a new person */
	bool merges_columns;               /* a gossip table */
	uint32_t stamp;                    /* of rows that need no migration */
	unsigned stamp_key;                /* the index of the stamps */
	bool *is_migrated;                 /* as far as this process knows */
};

/* Seal the rows from before a mark. The functions below do so at their first use. */
int cell_sealed_migrate(struct cell_call *call, const struct cell_sealed_table *sealed);

/* As the cell_table functions of these names. */
int cell_sealed_get(struct cell_call *call, const struct cell_sealed_table *sealed,
		    unsigned key, const void *row, void *ret_row);
int cell_sealed_put(struct cell_call *call, const struct cell_sealed_table *sealed,
		    const void *row);
int cell_sealed_insert(struct cell_call *call, const struct cell_sealed_table *sealed,
		       void *row);
int cell_sealed_update(struct cell_call *call, const struct cell_sealed_table *sealed,
		       const void *row);
int cell_sealed_put_all(struct cell_call *call, const struct cell_sealed_table *sealed,
			const void *rows, size_t n);
struct cell_cursor cell_sealed_scan(struct cell_call *call,
				    const struct cell_sealed_table *sealed,
				    const struct cell_scan *scan);
struct cell_cursor cell_sealed_watch(struct cell_call *call,
				     const struct cell_sealed_table *sealed, uint64_t after);

/* Fill the personal members of STORED, from cell_table_decode(). TABLE may have none. */
int cell_sealed_open(struct cell_call *call, const struct cell_table *table, void *stored);

/* A parameter that is compared with a personal member, or assigned to it. */
struct cell_sealed_parameter {
	struct cell_column column; /* with the number 1; all zero for the constant NULL */
	const struct cell_sealed_table *table;
	unsigned member;
	bool is_assigned;
};

/* The parameters and results of QUERY are stored rows. */
struct cell_sealed_query {
	const struct cell_query *query;
	const struct cell_statement *statement;        /* NULL: the query stands alone */
	const struct cell_sealed_table *const *tables; /* NULL ends them */
	size_t parameters_size;
	const struct cell_sealed_parameter *parameters;
	size_t n_parameters;
	struct cell_sealed_row results;
};

/* As the cell_query functions of these names, and as cell_statement_write(). */
int cell_sealed_query_run(struct cell_call *call, const struct cell_sealed_query *query,
			  const void *parameters, uint64_t *ret_n);
int cell_sealed_query_one(struct cell_call *call, const struct cell_sealed_query *query,
			  const void *parameters, void *ret_row);
int cell_sealed_query_all(struct cell_call *call, const struct cell_sealed_query *query,
			  const void *parameters, size_t *ret_n, void **ret_rows);
void *cell_sealed_query_next(struct cell_call *call, const struct cell_sealed_query *query,
			     const void *parameters, struct cell_rows *rows);
int cell_sealed_query_write(struct cell_call *call, const struct cell_sealed_query *query,
			    const void *parameters, const struct cell_table *table, int kind,
			    const uint32_t *columns, size_t n_columns, uint64_t *ret_n);

#ifdef __cplusplus
}
#endif
