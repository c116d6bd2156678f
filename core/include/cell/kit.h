/*
 * The provider kit: macros as tables. The kit reads their arguments, and plans and writes
 * their wrappers. cell-providers(7) has a whole provider, and cell_kit(3) the details.
 *
 * A template is C with words in dollar signs:
 *
 *	$limit$   the argument `limit` as a constant; a pattern is a format and its arguments
 *	$m.limit$ the same of each attribute `m` on the declaration, each with a comma
 *	$NOUN$    the name of the declaration
 *
 * and in a wrapper:
 *
 *	$CALL$    the function's call; `before` may point it to another
 *	$STATE$   a pointer to the wrapper's state
 *	$RESULT$  in `after`, once: what the function returned
 *	$DONE$    a `bool *`; if `before` sets it, the function and `after` do not run
 *	$REPLY$   a handler's reply, or NULL; a handler that streams is refused
 *
 * Members named `reserved` stay 0. Later versions give them a meaning.
 */
#pragma once

#include <cell/macro.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Where a wrapper stands, outermost first: see cell-macros(7). An order is 1000 times a phase
 * of macro.proto, plus a rank. So CELL_ORDER_RETRY + 10 stands between retry and breaker.
 */
enum cell_order {
	CELL_ORDER_AUDIT = 5000,
	CELL_ORDER_ADMIT = 10000,
	CELL_ORDER_AUTHENTICATE = 20000,
	CELL_ORDER_AUTHORIZE = 30000,
	CELL_ORDER_VALIDATE = 40000,
	CELL_ORDER_TRACE = 50000,
	CELL_ORDER_CACHE = 51100,
	CELL_ORDER_FALLBACK = 51200,
	CELL_ORDER_RETRY = 51300,
	CELL_ORDER_BREAKER = 51400,
	CELL_ORDER_TIMEOUT = 51500,
	CELL_ORDER_LEADER = 52000,
	CELL_ORDER_ONCE = 54000,
	CELL_ORDER_LOCK = 56000,
	CELL_ORDER_TRANSACTION = 60000
};

#define CELL_ORDER_PHASE(order) ((enum macro_phase)((order) / 1000))
#define CELL_ORDER_RANK(order)  ((unsigned)(order) % 1000)

/* "job-{id}" as the arguments of a printf. */
struct cell_pattern {
	const char *format;    /* "job-%llu"; NULL if the argument was left out */
	const char *arguments; /* C: ", (unsigned long long)in->id" */
	bool has_placeholder;
};

/* A file of the project, which cellc has read. */
struct cell_file_argument {
	const char *path;     /* as the user wrote it; NULL if the argument was left out */
	const uint8_t *bytes; /* as they were saved, with a NUL behind them */
	size_t n_bytes;
};

/* What the user writes, and the member that gets it. */
enum cell_kit_kind {
	CELL_KIT_TEXT,         /* "text": const char *, NULL if left out */
	CELL_KIT_NAME,         /* an identifier: const char *, NULL if left out */
	CELL_KIT_FLAG,         /* true: bool */
	CELL_KIT_INTEGER,      /* 5: int64_t */
	CELL_KIT_SECONDS,      /* "5m": int64_t */
	CELL_KIT_MILLISECONDS, /* "1.5s": int64_t */
	CELL_KIT_SIZE,         /* "64K": int64_t, in bytes */
	CELL_KIT_PATTERN,      /* "job-{id}": struct cell_pattern */
	CELL_KIT_SHARE,        /* 0.1, from 0 to 1: int64_t, in billionths */
	CELL_KIT_TEXTS,        /* ["a", "b"]: const char *const *, ended by NULL; or NULL */
	CELL_KIT_FILE          /* "welcome.txt": struct cell_file_argument */
};

struct cell_kit_argument {
	const char *name; /* NULL ends a table */
	enum cell_kit_kind kind;
	bool is_positional;
	bool is_required;
	const char *fallback;       /* without quotes: "10s", "true"; or NULL */
	int64_t min, max;           /* in the member's unit; bytes of a text; max 0 = none */
	const char *const *choices; /* of a text or name; NULL-terminated, or NULL */
	const char *doc;
	size_t offset, size, struct_size; /* CELL_KIT_INTO(); 0 if only templates read it */
	const void *reserved[2];
};

/* In an argument: it is stored in MEMBER of the struct TYPE, which the macro's functions get.
 */
#define CELL_KIT_INTO(type, member)                                                          \
	.offset = offsetof(type, member), .size = sizeof(((type *)0)->member),               \
	.struct_size = sizeof(type)

/* Two calls around a function that takes a call and returns int. One may be NULL. */
struct cell_wrapper {
	unsigned order;     /* enum cell_order; 0 = there is no wrapper */
	const char *before; /* a template; unless it gives 0, the caller gets that at once */
	const char *after;  /* a template; the caller gets what it gives */
	const char *state;  /* a type; one zeroed object of it lives from before to after */
	bool is_shared;     /* all attributes with such a wrapper get one together */
	const void *reserved[2];
};

struct cell_kit_macro {
	const char *name;                          /* NULL ends a table */
	const char *doc;                           /* the first line stands alone */
	const struct cell_kit_argument *arguments; /* or NULL */
	struct cell_wrapper wrapper;
	uint32_t places;    /* 0 = on a function with a body */
	uint32_t may;       /* beyond declarations and the wrapper */
	bool is_repeatable; /* each further wrapper stands one rank further inside */
	/*
	 * If set, the struct of arguments is this message, and `provision` gets it encoded.
	 * Its name is RESOURCE ("topic") and the first argument, which is a text.
	 */
	const struct cell_message_type *declares;
	const char *resource;
	/*
	 * All may be NULL. ARGUMENTS is the struct of CELL_KIT_INTO(), zeroed but for them.
	 * `check` runs before each of the others, and may change ARGUMENTS and WRAPPER.
	 * `plan` and `expand` add what is not the wrapper. 0, or negative after
	 * cell_macro_refuse().
	 */
	int (*check)(struct cell_macro_work *work, const struct macro_attribute *mine,
		     void *arguments, struct cell_wrapper *wrapper);
	int (*plan)(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const void *arguments);
	int (*expand)(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *arguments);
	const void *reserved[4];
};

struct cell_kit {
	const char *ns; /* as the manifest announces it */
	const struct cell_kit_macro *macros;
	/* The rest may be NULL. */
	const char *header;     /* of the run-time library: "<slow.h>" */
	const char *prototypes; /* instead, if sources shall not have to include one */
	const char *link;       /* that library: "-lslow" */
	const char *calls;      /* the cell that generated code calls */
	/* Prints bytes in a pattern: const char *hex(char *out, const uint8_t *, size_t). */
	const char *hex;
	/* Placeholders ignore NULL pointers and has_x. Only for text that is in users' locks.
	 */
	bool has_unguarded_patterns;
	/* Its callbacks, such as `provision`. The kit sets the namespaces and the macros. */
	struct cell_macro_provider provider;
	const void *reserved[4];
};

/* As cell_provide_macros(). KIT and SELF must outlive CALL. */
int cell_provide_kit(struct cell_call *call, const struct cell_kit *kit, void *self);
/*
 * KIT as a provider, for cell_macro_plan() and its like. The result lives in CALL. Returns 0,
 * CELL_RESOURCE_EXHAUSTED, or CELL_INVALID_ARGUMENT naming what is wrong in the tables.
 */
int cell_kit_provider(struct cell_call *call, const struct cell_kit *kit,
		      const struct cell_macro_provider **ret_provider);

/* In `expand`: add the template TEXT to PIECE. An unknown word fails the expansion. */
void cell_kit_put(struct cell_piece *piece, const char *text);

/* --- for any provider ------------------------------------------------------------------ */

/* As cell_plan_wrap(), by an order. Its piece has the phase CELL_ORDER_PHASE(ORDER). */
int cell_plan_order(struct cell_macro_work *work, const struct macro_attribute *mine,
		    unsigned order);
/* 0 if cell_macro_is_fallible(); else it refuses MINE. */
int cell_macro_need_call(struct cell_macro_work *work, const struct macro_attribute *mine);
/* Whether MINE is the first attribute of its namespace: for what all of them share. */
bool cell_macro_is_first(const struct cell_macro_work *work,
			 const struct macro_attribute *mine);
/* The struct that parameter I of the function points to; NULL if it points to none. */
const struct macro_type *cell_macro_pointee(const struct cell_macro_work *work, size_t i);
/* Whether parameter I points to something that is not const. */
bool cell_macro_is_output(const struct cell_macro_work *work, size_t i);
/*
 * The file that VALUE names. That is a value of MINE, of the kind MACRO_VALUE_KIND_FILE. The
 * file lives as long as WORK. Returns 0, or negative after it has refused MINE.
 */
int cell_macro_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct macro_value *value, struct cell_file_argument *ret_file);

#ifdef __cplusplus
}
#endif
