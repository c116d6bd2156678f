/* The limits of a GraphQL document. All are checked before anything runs. */
#pragma once

/* The text. Large values belong in variables. */
#define GQL_TEXT_MAX_BYTES (128 * 1024)
/* This bounds the memory of the syntax tree. */
#define GQL_TOKENS_MAX 20000
/* Brackets and fragments inside each other. This bounds the stack. */
#define GQL_NESTING_MAX 64
/* All operations, with each spread replaced by its fragment. This bounds the time. */
#define GQL_EXPANDED_MAX_BYTES (256 * 1024)

/*
 * The next limits hold for each operation. Fields that merge count once, and skipped fields
 * count, too. The usual introspection query has a depth of 15, and costs about 45,000.
 */
#define GQL_DEPTH_MAX   20
#define GQL_ALIASES_MAX 100
#define GQL_COST_MAX    100000

/*
 * The selections below a union or an interface count once for each possible type. Without
 * such types, GQL_EXPANDED_MAX_BYTES keeps a document below this.
 */
#define GQL_SELECTIONS_MAX 150000

/* A field costs 1, or this if it has a resolver. */
#define GQL_RESOLVER_COST 10
/* A list multiplies the cost of the fields below it. */
#define GQL_LIST_FACTOR 10
