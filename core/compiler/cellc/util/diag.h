/*
 * Prints diagnostics in gcc's format: FILE:LINE:COL: error: TEXT [-Wcell=NS], the source
 * line, a caret, and notes. Obeys -fdiagnostics-color, -fdiagnostics-format=json, -Werror
 * and -w.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A caution is a warning that -Werror leaves one. */
enum severity { SEVERITY_ERROR, SEVERITY_WARNING, SEVERITY_NOTE, SEVERITY_CAUTION };

/* A place as people know it: line markers have been applied. */
struct place {
	const char *file; /* as the compiler would print it; NULL = no place */
	uint32_t line;    /* from 1 */
	uint32_t column;  /* bytes, from 1 */
	uint32_t width;   /* bytes to underline; 0 = one */
};

struct diag;

struct diag_options {
	bool color;
	bool as_json;            /* gcc's format: one array at the end */
	bool as_sarif;           /* with `as_json`: SARIF 2.1.0 in its place */
	bool warnings_are_errors;
	bool no_warnings;
};

/* Never NULL: out of memory ends the program. Prints to FD. */
struct diag *diag_new(const struct diag_options *options, int fd);
/* Prints what is held back (JSON). Accepts NULL. */
void diag_free(struct diag *diag);

/*
 * Say it. NS is the namespace of the macro for [-Wcell=NS], or NULL. A note belongs to the
 * message before it. Equal messages at one place are said once.
 */
void diag_say(struct diag *diag, enum severity severity, const struct place *place,
	      const char *ns, const char *format, ...) __attribute__((format(printf, 5, 6)));

/*
 * Whatever is said from now on goes to ON_SAY, too, also what was said before and what -w
 * hides; NULL ends that.
 */
typedef void diag_listen_fn(void *userdata, enum severity severity, const struct place *place,
			    const char *ns, const char *text);
void diag_listen(struct diag *diag, diag_listen_fn *on_say, void *userdata);

/* How many errors there were, warnings that count as such included. */
size_t diag_errors(const struct diag *diag);
