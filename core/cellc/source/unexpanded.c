#include "unexpanded.h"

#include "../cmdline/command.h"
#include "../util/fs.h"
#include "scan.h"

#include <cell/cell.h>
#include <cell/internal/macrocheck.h>
#include <fts.h>
#include <string.h>

struct check {
	const char *text;
	size_t len;
	bool is_preprocessed;
	struct diag *diag;
};

static void refuse(const struct check *check, const struct place *place, const char *ns,
		   const char *name)
{
	diag_say(check->diag, SEVERITY_ERROR, place, NULL,
		 "%s::%s would have no effect: attributes are not expanded in %s", ns, name,
		 check->is_preprocessed ? "preprocessed input" : "C++");
	diag_say(
		check->diag, SEVERITY_NOTE, place, NULL,
		check->is_preprocessed
			? "give cellc the source, and let it preprocess that"
			: "put it on a handler in a C file, and call the C++ code from there");
}

/* Other tools have attributes that the scanner cannot read. Only a guard's error counts. */
static void on_scan_error(void *userdata, enum severity severity, const struct place *place,
			  const char *ns, const char *)
{
	if (severity == SEVERITY_ERROR && ns && strcmp(ns, MACRO_GUARDS) == 0)
		refuse(userdata, place, ns, "");
}

/* Whether the declaration at the byte START defines a function that takes a call. */
static bool defines_function_of_call(const struct check *check, size_t start)
{
	bool has_call = false;
	struct lexer lexer;
	struct token token;

	lex_init(&lexer, check->text, check->len, start);
	while (lex_next(&lexer, &token) != TOKEN_END && !token_is(&token, ';')) {
		if (token_is(&token, '{'))
			return has_call;
		if (token.kind == TOKEN_IDENTIFIER && lex_is(&lexer, &token, "cell_call"))
			has_call = true;
	}
	return false;
}

static bool is_lost(const struct check *check, const struct attribute *attribute)
{
	bool is_guard = strcmp(attribute->ns, MACRO_GUARDS) == 0;

	if (attribute->is_in_macro)
		return is_guard;
	if (is_guard && !attribute->is_in_header)
		return true;
	return defines_function_of_call(check, attribute->after_start);
}

void unexpanded_check(const char *text, size_t len, const char *path, bool is_preprocessed,
		      struct diag *diag)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct check check = {
		.text = text, .len = len, .is_preprocessed = is_preprocessed, .diag = diag
	};
	struct diag *quiet = diag_new(&(struct diag_options){ 0 }, -1);
	struct scan scan;

	diag_listen(quiet, on_scan_error, &check);
	(void)scan_text(&scan, text, len, path, &arena, quiet);
	diag_free(quiet);
	for (size_t i = 0; i < scan.n_attributes; i++) {
		const struct attribute *attribute = &scan.attributes[i];

		if (is_lost(&check, attribute))
			refuse(&check, &attribute->at, attribute->ns, attribute->name);
	}
	if (is_preprocessed && scan.n_attributes > 0 && !diag_errors(diag))
		diag_say(diag, SEVERITY_WARNING, &scan.attributes[0].at, NULL,
			 "cell attributes in preprocessed input are not expanded");
}

static void file_check(const char *path, struct diag *diag)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *text;
	size_t len;

	if (fs_read(path, FS_SOURCE_MAX, &arena, &text, &len, NULL) < 0)
		return;
	/* A copied library has neither word, and need not be scanned. */
	if (strstr(text, MACRO_GUARDS) || strstr(text, "cell_call"))
		unexpanded_check(text, len, path, false, diag);
}

void unexpanded_check_folder(const char *folder, struct diag *diag)
{
	char *const roots[] = { (char *)folder, NULL };
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_NOSTAT,
			     NULL);
	FTSENT *entry;

	if (!tree)
		return;
	while ((entry = fts_read(tree))) {
		if (entry->fts_level == FTS_ROOTLEVEL)
			continue;
		if (entry->fts_name[0] == '.' || strcmp(entry->fts_name, "node_modules") == 0)
			(void)fts_set(tree, entry, FTS_SKIP);
		else if (command_is_cxx_file(entry->fts_name))
			file_check(entry->fts_path, diag);
	}
	(void)fts_close(tree);
}
