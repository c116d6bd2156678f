/*
 * The scanner's state, shared by scan.c (code), scan_directive.c (conditionals, macros and
 * line markers) and scan_list.c (attribute lists).
 */
#pragma once

#include "scan.h"
#include "../util/vector.h"

/* Macros like __END_DECLS between a declaration's end and an attribute. */
#define WORDS_MAX 8

/* Whether the branch of a conditional is compiled. Unknown ones are read as if. */
enum branch { BRANCH_ACTIVE, BRANCH_UNKNOWN, BRANCH_INACTIVE };

struct conditional {
	enum branch branch;   /* now */
	bool was_taken;       /* a branch before was certainly compiled */
	bool is_outer_active; /* whether the whole is */
};

/* A #define or #undef. */
struct definition {
	size_t name, name_end;
	size_t body; /* behind the name; 0 = #undef */
	bool is_function;
	bool is_built_in;
};

/* Where in the code we are. A macro's body has its own. */
struct context {
	struct token before; /* the last token; TOKEN_END: none */
	/* At depth 0: the first tokens since a declaration ended. */
	struct token since[WORDS_MAX];
	size_t n_since;
	size_t depth; /* of braces and parentheses */
	bool is_tag;  /* at depth 0: behind "struct name", where braces are its own */
	bool was_tag; /* the last braces at depth 0 were */
};

struct scanner {
	struct lexer lexer;
	struct scan *scan;
	struct cell_arena *arena;
	struct diag *diag;
	VECTOR(struct attribute) attributes;
	VECTOR(struct line_marker) markers;
	VECTOR(struct definition) definitions;
	VECTOR(struct conditional) conditionals;
	VECTOR(struct token) tokens; /* of one attribute's arguments */
	struct context context;
	const struct definition *macro; /* whose body is read */
	const struct range *parameters; /* of it */
	size_t n_parameters;
	bool is_in_list; /* of attributes */
	bool is_cxx;
	bool has_failed;
};

/* ---- scan.c ---- */

/* Code up to the end of the text, or of the macro's body. */
void scan_code(struct scanner *scanner);
/* The markers found so far are those that places need. */
void scan_refresh_lines(struct scanner *scanner);

/* ---- scan_directive.c ---- */

/* What follows a '#' that begins a line, to the line's end. */
void scan_directive(struct scanner *scanner);
/* The definition that NAME has behind everything read so far; NULL: none that is known. */
const struct definition *scan_definition(const struct scanner *scanner, const char *name,
					 size_t len);

/* ---- scan_list.c ---- */

/*
 * A list whose first bracket is TOKEN (or CELL). Returns false, with the lexer behind TOKEN,
 * if it is none.
 */
bool scan_list(struct scanner *scanner, const struct token *token, bool is_call);
/* At a "::" outside of lists: a macro may add the brackets. Note it, or refuse a guard. */
void scan_stray_scope(struct scanner *scanner);

/* ------------------------------------------------------------------------------------- */

static inline bool scan_is_compiled(const struct scanner *scanner)
{
	return scanner->conditionals.n == 0 ||
	       scanner->conditionals.items[scanner->conditionals.n - 1].branch !=
		       BRANCH_INACTIVE;
}

/* The next token that is no part of a directive, within one: up to its end. */
static inline enum token_kind scan_next(struct scanner *scanner, struct token *ret)
{
	while (lex_next(&scanner->lexer, ret) == TOKEN_PUNCTUATOR && ret->punctuator == '#' &&
	       ret->is_first && !scanner->macro)
		scan_directive(scanner);
	return ret->kind;
}
