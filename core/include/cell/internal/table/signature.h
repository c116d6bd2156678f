/*
 * The function that db::query or postgres::query stands on. Its prototype says what C makes
 *of the statement's rows.
 *
 *	int f(call, parameters…)                             run; ret_changed: how many rows
 *	int f(call, parameters…, struct row *ret)            one row
 *	int f(call, parameters…, int64_t *ret)               one row of one column
 *	int f(call, parameters…, size_t *ret_n, struct row **ret_rows)    all rows
 *	struct row *f(call, struct cell_rows *rows, parameters…)          one after the other
 *
 * A provider calls these functions in their order. Each fails after it has reported why.
 */
#pragma once

#include <cell/internal/table/token.h>
#include <cell/macro.h>
#include <table.cell.h>

enum signature_shape {
	SIGNATURE_RUN,
	SIGNATURE_ONE,
	SIGNATURE_SCALAR,
	SIGNATURE_ALL,
	SIGNATURE_STREAM
};

struct signature {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	const struct macro_value *value; /* the statement */
	const struct macro_declaration *function;
	bool joins; /* the call's transaction, and only reads */
	enum signature_shape shape;
	size_t first, n;              /* parameters of the statement */
	const char *ret_n, *ret;      /* names of those that take results; NULL = none */
	const struct macro_type *row; /* the struct, or what stands for a scalar */
	struct macro_type parameters; /* a struct of them */
	const struct table_column *in, *out;
	size_t n_in, n_out;
	struct table_column *numbered; /* OUT with the numbers of the statement's columns */
	const char *text;              /* in signature_check(): the statement to prepare */
	const char *statement;         /* that of VALUE, rewritten for personal data */
	struct signature_personal *personal; /* NULL if its tables have none */
	/* All these are NULL without the argument `orders`. */
	const struct macro_value *orders,
		*order; /* the argument, and the current one of it */
	const char *order_parameter;
	const struct sql_token *tokens; /* of `statement` */
	struct signature_exec *exec;    /* NULL for a query */
	const struct sql_exec
		*returning_of;   /* NULL unless this is the query of a RETURNING */
	const char **enum_nouns; /* the tables whose enums `statement` has numbers of */
	size_t n_enum_nouns;
	ptrdiff_t shift; /* of a RETURNING: from an offset in its query to one in the
			    statement */
};

/* A table that the function's file declares or includes. */
struct signature_table {
	const char *noun; /* its prefix */
	struct cell_bytes body;
	struct table_table table; /* BODY, decoded */
};

/* The same in both namespaces, so that a program can move. */
extern const struct cell_macro_argument signature_arguments[];

int signature_read(struct signature *q, struct cell_macro_work *work,
		   const struct macro_attribute *mine);
typedef int signature_check_fn(struct signature *q, void *userdata);
/* Set `text` and call CHECK, once for each order. CHECK uses the functions below. */
int signature_check(struct signature *q, enum sql_syntax syntax, signature_check_fn *check,
		    void *userdata);
/* The tables that cellc has sent, in the work's memory. */
int signature_tables(struct signature *q, struct signature_table **ret, size_t *ret_n);
/* The table NAME has personal data. A statement that uses it must see its declaration. */
int signature_need_table(struct signature *q, enum sql_syntax syntax, const char *name);
/* An error at the byte OFFSET of `text`. */
int signature_refuse_at(struct signature *q, size_t offset, const char *message);
/* The same for types that do not match. If the value is one that an exec writes, it says so. */
int signature_refuse_mixed(struct signature *q, size_t offset, const char *message);
/* For messages: "int64", "a list of text". */
const char *signature_type(struct signature *q, const struct table_column *column);
/* The statement has N of them. */
int signature_count_parameters(struct signature *q, size_t n);
int signature_count_columns(struct signature *q, size_t n);
/* The index in `out` of the member that takes column I. NAME and TYPE are the column's. */
int signature_member(struct signature *q, size_t i, const char *name, const char *type);
/* MEMBER takes the column NAME, which may be NULL. */
int signature_check_null(struct signature *q, const struct table_column *member,
			 const char *name);
/* Whether MEMBER is a list that reads NULL as empty. Released programs rely on that. */
bool signature_hides_null(const struct table_column *member);
/*
 * Such a member takes the column NAME, which has `has_x` in its table. No released source has
 * that. Any other warning would change a released lock, and fail -Werror.
 */
void signature_warn_null_list(struct signature *q, const char *name);
/* Each member must have got a column. */
int signature_check_members(struct signature *q);
/* Write the body. NOUNS are the prefixes of the N tables that celldb reads, or NULL. */
void signature_put(struct signature *q, const char *const *nouns, size_t n);

/* The macro `query` of an engine with SQLite's SQL and the feature source-queries. */
#define TABLE_QUERY_MACRO                                                                      \
	{ .name = "query",                                                                     \
	  .places = CELL_MACRO_BIT(MACRO_PLACE_PROTOTYPE),                                     \
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_BODY),                                          \
	  .arguments = signature_arguments,                                                    \
	  .doc = "The function runs this SELECT; see db-query(7).\n"                           \
		 "The build checks it against the tables that the file declares or includes.", \
	  .plan = table_query_plan,                                                            \
	  .expand = table_query_expand }
int table_query_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int table_query_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
