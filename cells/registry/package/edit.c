#include "edit.h"

#include <string.h>

/* Where LINE starts, counted from 1; the end of TEXT if it has fewer. */
static const char *line_start(const char *text, unsigned line)
{
	for (; line > 1 && *text; text++)
		line -= *text == '\n';
	return text;
}

/* Replace the text from FROM to TO, and parse the result. */
static int splice(struct package *package, const char *from, const char *to, const char *with,
		  struct cell_error *err)
{
	const char *text = string_format("%.*s%s%s", (int)(from - package->text),
					 package->text, with, to);

	return package_parse(text, strlen(text), PACKAGE_FILE, package, err);
}

static int replace_value(struct package *package, unsigned line, const char *value,
			 struct cell_error *err)
{
	const char *from = line_start(package->text, line), *to;

	from += strcspn(from, "=:") + 1;
	from += strspn(from, " \t");
	to = from + strcspn(from, ";\n");
	while (to[-1] == ' ' || to[-1] == '\t')
		to--;
	return splice(package, from, to, value, err);
}

static int append(struct package *package, const char *name, const char *value,
		  struct cell_error *err)
{
	size_t n = package->n_dependencies;
	unsigned last = n ? package->dependencies[n - 1].line : package->dependencies_line;
	const char *at =
		last ? line_start(package->text, last + 1) : strchr(package->text, '\0');
	const char *line = string_format("%s = %s\n", name, value);

	if (!last)
		line = string_format("%s[dependencies]\n%s", *package->text ? "\n" : "",
				     line);
	if (at > package->text && at[-1] != '\n')
		line = string_format("\n%s", line);
	return splice(package, at, at, line, err);
}

int package_set_dependency(struct package *package, const struct dependency *dependency,
			   struct cell_error *err)
{
	const struct dependency *old = package_dependency(package, dependency->name);
	const char *value = dependency->version;

	if (dependency->index)
		value = string_format("%s from %s", value, dependency->index);
	return old ? replace_value(package, old->line, value, err)
		   : append(package, dependency->name, value, err);
}

int package_remove_dependency(struct package *package, const struct dependency *dependency,
			      struct cell_error *err)
{
	const char *from = line_start(package->text, dependency->line);

	return splice(package, from, line_start(from, 2), "", err);
}
