/* The attributes of engines, for the providers whose own attributes stand beside them. */
#include <cell/internal/table/engine.h>

#include <cell/cell.h>
#include <cell/internal/personal_marks.h>
#include <cell/macro.h>
#include <core.cell.h>
#include <string.h>

static bool provides(const struct core_cell_info *cell, const char *ns)
{
	for (const char *at = cell->macros; *at; at += strspn(at, " ")) {
		const size_t len = strcspn(at, " ");

		if (len == strlen(ns) && memcmp(at, ns, len) == 0)
			return true;
		at += len;
	}
	return false;
}

bool macro_namespace_is_taken(struct cell_call *call, const char *ns)
{
	struct core_list_request request = { .cell = "", .after_name = "" };
	struct core_cell_page page = { .more = true };

	while (page.more && core_list_cells(call, &request, &page) == 0 && page.n_cells) {
		for (size_t i = 0; i < page.n_cells; i++)
			if (page.cells[i].of_user && provides(&page.cells[i], ns))
				return true;
		request.after_name = page.cells[page.n_cells - 1].name;
	}
	return false;
}

/* Whether a user's cell has taken the namespace of ENGINE. */
static bool is_taken(struct cell_call *call, const struct facts *engine)
{
	return !facts_have(engine, "cell", "reserved", "namespace") &&
	       macro_namespace_is_taken(call, table_engine_namespace(engine));
}

static bool has_name(const struct macro_attribute *attribute, const char *name)
{
	if (strcmp(name, "table") == 0)
		return table_engine_is_table_attribute(attribute->ns, attribute->name);
	return strcmp(attribute->name, name) == 0;
}

const struct macro_attribute *table_engine_find(const struct cell_macro_work *work,
						const struct macro_attribute *attributes,
						size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++) {
		const struct facts *engine = table_engine_of_namespace(attributes[i].ns);

		if (engine && (!name || has_name(&attributes[i], name)) &&
		    !is_taken(cell_macro_call(work), engine))
			return &attributes[i];
	}
	return NULL;
}

const struct macro_attribute *table_engine_attribute(const struct cell_macro_work *work,
						     const char *name)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	return table_engine_find(work, request->attributes, request->n_attributes, name);
}
