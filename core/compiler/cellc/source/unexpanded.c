#include "unexpanded.h"

#include "cxx_handlers.h"
#include "scan.h"

#include <cell/cell.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct check {
	const char *text;
	size_t len;
	enum unexpanded_kind kind;
	struct diag *diag;
};

static void refuse(const struct check *check, const struct place *place, const char *ns,
		   const char *name)
{
	diag_say(check->diag, SEVERITY_ERROR, place, NULL,
		 "%s::%s would have no effect: attributes are not expanded in %s", ns, name,
		 check->kind == UNEXPANDED_PREPROCESSED ? "preprocessed input" : "C++");
	diag_say(
		check->diag, SEVERITY_NOTE, place, NULL,
		check->kind == UNEXPANDED_PREPROCESSED
			? "give cellc the source, and let it preprocess that"
			: "put it on a handler in a C file, or on its prototype in a C header; see cell-cxx(7)");
}

static bool has_guards(const char *ns)
{
	return strcmp(ns, MACRO_GUARDS) == 0 || strcmp(ns, "__" MACRO_GUARDS "__") == 0;
}

/* Other tools have attributes that the scanner cannot read. Only a guard's error counts. */
static void on_scan_error(void *userdata, enum severity severity, const struct place *place,
			  const char *ns, const char *)
{
	if (severity == SEVERITY_ERROR && ns && has_guards(ns))
		refuse(userdata, place, ns, "");
}

/* Whether the declaration at the byte START takes a call. *RET_END is its '{' or ';'. */
static bool takes_call(const struct check *check, size_t start, struct token *ret_end)
{
	bool has_call = false;
	struct lexer lexer;

	lex_init(&lexer, check->text, check->len, start);
	while (lex_next(&lexer, ret_end) != TOKEN_END && !token_is(ret_end, ';') &&
	       !token_is(ret_end, '{'))
		if (ret_end->kind == TOKEN_IDENTIFIER && lex_is(&lexer, ret_end, "cell_call"))
			has_call = true;
	return has_call;
}

static bool is_lost(const struct check *check, const struct scan *scan,
		    const struct attribute *attribute)
{
	const char *cxx_headers = getenv(CXX_HEADERS);
	bool is_guard = has_guards(attribute->ns);
	struct token end;

	if (attribute->is_in_macro)
		return is_guard;
	if (check->kind != UNEXPANDED_PREPROCESSED &&
	    cxx_handler_has(scan, check->text, check->len, attribute)) {
		/* Only the compilation can tell whether the rules have found this header. */
		if (check->kind == UNEXPANDED_HEADER)
			return false;
		if (cxx_headers)
			return !cxx_headers_have(cxx_headers, attribute->at.file);
	}
	if (is_guard && !attribute->is_in_header && check->kind != UNEXPANDED_HEADER)
		return true;
	return takes_call(check, attribute->after_start, &end) &&
	       (is_guard || token_is(&end, '{'));
}

void unexpanded_check(const char *text, size_t len, const char *path,
		      enum unexpanded_kind kind, struct diag *diag)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct check check = { .text = text, .len = len, .kind = kind, .diag = diag };
	struct diag *quiet = diag_new(&(struct diag_options){ 0 }, -1);
	struct scan scan;

	diag_listen(quiet, on_scan_error, &check);
	(void)scan_cxx_text(&scan, text, len, path, &arena, quiet);
	diag_free(quiet);
	for (size_t i = 0; i < scan.n_attributes; i++) {
		const struct attribute *attribute = &scan.attributes[i];

		if (is_lost(&check, &scan, attribute))
			refuse(&check, &attribute->at, attribute->ns, attribute->name);
	}
	if (kind == UNEXPANDED_PREPROCESSED && scan.n_attributes > 0 && !diag_errors(diag))
		diag_say(diag, SEVERITY_WARNING, &scan.attributes[0].at, NULL,
			 "cell attributes in preprocessed input are not expanded");
}

static bool is_known(const struct scan *before, const struct attribute *attribute)
{
	for (size_t i = 0; i < before->n_attributes; i++) {
		const struct attribute *known = &before->attributes[i];
		struct place list;

		if (strcmp(known->ns, attribute->ns) != 0 ||
		    strcmp(known->name, attribute->name) != 0)
			continue;
		if (known->is_in_macro &&
		    !strings_have(before->strays, before->n_strays, known->ns))
			return true;
		/* All of a CELL() moves to its first line. */
		list = lines_place(&before->lines, known->list_start, known->list_start);
		if (list.line <= attribute->at.line && attribute->at.line <= known->at.line &&
		    strcmp(base_name(known->at.file), base_name(attribute->at.file)) == 0)
			return true;
	}
	return false;
}

void unexpanded_check_macros(const char *text, size_t len, const char *path,
			     const struct scan *before, struct diag *diag)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct diag *quiet = diag_new(&(struct diag_options){ 0 }, -1);
	struct scan scan;

	(void)scan_text(&scan, text, len, path, &arena, quiet);
	diag_free(quiet);
	for (size_t i = 0; i < scan.n_attributes; i++) {
		const struct attribute *attribute = &scan.attributes[i];

		if (!is_known(before, attribute))
			diag_say(
				diag, SEVERITY_ERROR, &attribute->at, NULL,
				"%s::%s is read before macros are expanded; write its [[ ]] around it",
				attribute->ns, attribute->name);
	}
}

void unexpanded_warn_unchecked(const char *name)
{
	(void)fprintf(stderr,
		      "cellc: warning: '%s' is not checked for guards that C++ drops; "
		      "compile it with `CELLC_CC=c++ cellc`\n",
		      name);
}
