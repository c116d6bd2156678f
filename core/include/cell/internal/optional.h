/*
 * The cells and verbs that have a Debian package of their own, and so may be missing.
 * scripts/debian/NAME.install lists the files of each package.
 */
#pragma once

#include <stddef.h>
#include <string.h>

struct optional_package {
	const char *name;
	const char *cell; /* also the namespace of its macros, if it has some; "" if none */
	const char *verbs[8];
};

/* The Ith package, from 0; NULL after the last. */
static inline const struct optional_package *optional_package(size_t i)
{
	static const struct optional_package all[] = {
		{ "cellc",
		  "",
		  { "build", "test", "check", "fetch", "expand", "ide", "cflags" } },
		{ "cell-egress", "egress", { "egress" } },
		{ "cell-gateway", "gateway", { "join", "gateway", "mesh" } },
		{ "cell-kafka", "kafka", { "kafka" } },
		{ "cell-nats", "nats", { "nats" } },
		{ "cell-postgres", "postgres", { "postgres" } },
	};

	return i < sizeof all / sizeof all[0] ? &all[i] : NULL;
}

/* The name of the package that has CELL, or NULL. */
static inline const char *optional_package_of_cell(const char *cell)
{
	const struct optional_package *package;

	for (size_t i = 0; *cell && (package = optional_package(i)); i++)
		if (strcmp(package->cell, cell) == 0)
			return package->name;
	return NULL;
}

/* The name of the package that has VERB, or NULL. */
static inline const char *optional_package_of_verb(const char *verb)
{
	const struct optional_package *package;

	for (size_t i = 0; (package = optional_package(i)); i++)
		for (const char *const *name = package->verbs; *name; name++)
			if (strcmp(*name, verb) == 0)
				return package->name;
	return NULL;
}
