/*
 * Prepares the request for one declaration: checks its attributes, drops those that are
 * off, and adds the lock's kept values and the project's settings.
 */
#pragma once

#include "file_argument.h"
#include "providers.h"
#include "../source/unit.h"

/* A declaration on its way. */
struct prepared {
	const struct declaration *declaration;
	const char *file; /* relative to the project's root, or "<x.h>" beyond it */
	const char *name; /* "struct:account", unique in FILE */
	struct macro_plan_request request;
	struct provider **namespaces; /* of its attributes, sorted by name */
	size_t n_namespaces;
	struct kept_origin kept_from;
	struct file_arguments files; /* that its attributes name */
};

/*
 * The path of PLACE_FILE (as the compiler prints it, from folder CWD) relative to ROOT; a
 * file elsewhere is "<name>". Lives in ARENA.
 */
const char *request_path(const char *place_file, const char *cwd, const char *root,
			 struct cell_arena *arena);

/* Whether the project switched NS off. */
bool request_is_off(const struct project *project, const char *ns);
/* The same, or the attribute NS::NAME alone is off. */
bool request_is_attribute_off(const struct project *project, const char *ns,
			      const char *name);

/* Whether NS is that of the guards, which are expanded even if it is off. */
bool request_is_guard(const char *ns);

/* Whether NS::NAME marks personal data. Such an attribute cannot be off. */
bool request_is_personal(const char *ns, const char *name);

/* cell::emit, which cellc answers itself. */
bool request_is_emit(const char *ns, const char *name);

/* Whether PROVIDER runs and gives no answer. It may be NULL. */
bool request_is_silent(const struct provider *provider);

/* "struct:post" if DECLARATION is a struct that says it is renamed from "post"; else NULL. */
const char *request_former(const struct declaration *declaration, struct cell_arena *arena);

/*
 * Check the attributes of DECLARATION against KNOWN and fill RET but for what is kept.
 * *ret_any says whether anything is left to ask about. Returns 0 or -EINVAL after the
 * mistakes were said.
 */
int request_prepare(struct prepared *ret, bool *ret_any,
		    const struct declaration *declaration, const char *file, const char *name,
		    struct providers *providers, const struct project *project,
		    struct cell_arena *arena, struct diag *diag);

/* Put in what the locks keep about it. */
void request_take_kept(struct prepared *prepared, const char *root, struct cell_arena *arena);

/* KEPT with its list as requests have it: sorted. Lives in ARENA. */
struct macro_kept_of request_sort_kept(const struct macro_kept_of *kept,
				       struct cell_arena *arena);

/* A copy of REQUEST in which KEPT (N) stands for what is kept. */
struct macro_plan_request request_with_kept(const struct macro_plan_request *request,
					    const struct macro_kept_of *kept, size_t n);
