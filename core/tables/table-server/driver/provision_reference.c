/* Keeps the declared references sound, for an engine that does not know them. */
#include "apply.h"
#include "inside.h"

const struct driver_provision *driver_provision_sibling(const struct driver_provision *p,
							const char *name)
{
	for (size_t i = 0; i < p->n_all; i++) {
		const struct table_table *table = p->all[i].after->told;

		if (strcmp(table->name, name) == 0 &&
		    strcmp(table->store, p->after->told->store) == 0)
			return &p->all[i];
	}
	return NULL;
}

static const struct table_column *column_of(const struct table_table *child,
					    const struct table_reference *reference)
{
	size_t i = 0;

	while (i + 1 < child->n_columns && child->columns[i].number != reference->column)
		i++;
	return &child->columns[i];
}

static bool fits(const struct table_table *child, const struct table_reference *reference,
		 const struct schema *parent)
{
	const struct schema_key *key = reference_key(reference, parent);

	return key && value_kind_of(parent->columns[key->columns[0]].told->type) ==
			      value_kind_of(column_of(child, reference)->type);
}

static int check_parent(struct driver_provision *p, const struct table_reference *reference)
{
	const struct driver_provision *sibling =
		driver_provision_sibling(p, reference->table);
	const struct table_table *child = p->after->told;
	const char *member = column_of(child, reference)->name;
	DRIVER_VIEW *parent = NULL;
	struct driver_record record;
	int r = 0;

	if (!sibling)
		r = driver_current(p->session, child->store, reference->table, &record)
			    ?: driver_view_of(p->call, &record, NULL, &parent);
	if (r == CELL_NOT_FOUND)
		return driver_provision_refuse(
			p, member, "ref", "there is no table '%s' in store '%s' to refer to",
			reference->table, child->store);
	if (r || fits(child, reference, sibling ? sibling->after : parent->schema))
		return r;
	return driver_provision_refuse(
		p, member, "ref",
		"'%s' must refer to a key or unique column of '%s' that has its type", member,
		reference->table);
}

static int check_child(struct driver_provision *p, const struct table_table *child)
{
	for (size_t i = 0; i < child->n_references; i++) {
		const struct table_reference *reference = &child->references[i];

		if (strcmp(reference->table, p->after->told->name) == 0 &&
		    !fits(child, reference, p->after))
			return driver_provision_refuse(
				p, "", "table",
				"%s.%s refers to a column of '%s', so that column must remain and stay unique",
				child->name, column_of(child, reference)->name,
				reference->table);
	}
	return 0;
}

int driver_provision_check_references(struct driver_provision *p)
{
	const struct table_table *table = p->after->told;
	const struct driver_filter filter = { .store = table->store,
					      .word = table->name,
					      .only_current = true };
	struct driver_record *others;
	size_t n;
	int r;

	if (p->session->driver->ops->has_references)
		return 0;
	r = driver_list(p->session, &filter, &others, &n);
	for (size_t i = 0; !r && i < n; i++)
		if (!driver_provision_sibling(p, others[i].name))
			r = check_child(p, others[i].table);
	for (size_t i = 0; !r && i < table->n_references; i++)
		r = check_parent(p, &table->references[i]);
	return r;
}

static bool refers_to(const struct table_table *table, const char *name)
{
	for (size_t i = 0; i < table->n_references; i++)
		if (strcmp(table->references[i].table, name) == 0)
			return true;
	return false;
}

static int child_repoint(struct driver_provision *p, struct driver_record record)
{
	struct derived derived;
	int r = rename_derive(&derived, record.table, p->former_name, p->after->told,
			      cell_arena(p->call), cell_error_slot(p->call));

	if (r)
		return r;
	record.body = (struct cell_bytes){ .at = derived.body, .len = derived.len };
	record.version = derived.schema->version;
	record.table = derived.schema->told;
	r = p->session->driver->ops->provision->remember(p, &record);
	schema_free(derived.schema);
	return r;
}

int driver_provision_repoint(struct driver_provision *p)
{
	const struct driver_filter filter = { .store = p->former_store,
					      .word = p->former_name,
					      .only_current = true };
	struct driver_record *others;
	size_t n;
	int r;

	/* In a move to another store, the tables that refer to this one follow by themselves.
	 */
	if (p->session->driver->ops->has_references ||
	    strcmp(p->former_store, p->after->told->store) != 0)
		return 0;
	r = driver_list(p->session, &filter, &others, &n);
	for (size_t i = 0; !r && i < n; i++)
		if (refers_to(others[i].table, p->former_name))
			r = child_repoint(p, others[i]);
	return r;
}
