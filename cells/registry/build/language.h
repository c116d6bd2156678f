/*
 * What the build of a cell in another language than C needs from this machine. The manifests
 * of a package say which languages it has.
 */
#pragma once

#include "../package/package.h"

struct language {
	const char *name;     /* its folder in share/cell/clients */
	const char *tools[4]; /* ends with NULL */
	const char *config;   /* a glob(7) pattern for its settings in /etc; or NULL */
	/* People install some compilers at home. This command prints where; or NULL. */
	const char *ask_root;
};

struct languages {
	const struct language **items;
	size_t n;
};

/* Those of the MANIFESTS in FOLDER. A manifest that cannot be read has none. */
struct languages languages_of(const struct strings *manifests, const char *folder);

/*
 * Add the options of cell-sandbox that show their runtimes and compilers.
 * Returns "PATH=…" for the build. Blocks.
 */
const char *languages_show(const struct languages *languages, struct strings *argv);

/* Whether a build finds TOOL, one of LANGUAGE's. Blocks. */
bool language_has_tool(const struct language *language, const char *tool);
