/* The owner's indexes, validator and views name fields, and do not follow a migration. */
#include "collection.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/nested_json.h>
#include <cell/internal/text.h>

struct search {
	struct cell_call *call;
	const char *collection;
	const struct field *field;
	const struct field *next; /* what it is to become; NULL if it is dropped */
	const char *member;       /* NULL, or the name within the field that goes */
	const char **sources;     /* the collection, and the views that read it */
	size_t n_sources;
};

/* PATH is the field NAME, or leads through it: "email", "$email", "user.email". */
static bool path_has(const char *path, const char *name)
{
	for (path += *path == '$'; path; path = text_after(strchrnul(path, '.'), ".")) {
		const char *rest = text_after(path, name);

		if (rest && (!*rest || *rest == '.'))
			return true;
	}
	return false;
}

/* Whether a key or a text within AT may mean NAME. The server limits the depth. */
static bool mentions(const bson_iter_t *at, const char *name)
{
	bson_iter_t inner;

	if (BSON_ITER_HOLDS_UTF8(at))
		return strcmp(bson_iter_key(at), "bsonType") != 0 &&
		       path_has(bson_iter_utf8(at, NULL), name);
	if (!bson_iter_recurse(at, &inner))
		return false;
	while (bson_iter_next(&inner))
		if ((*bson_iter_key(&inner) != '$' &&
		     path_has(bson_iter_key(&inner), name)) ||
		    mentions(&inner, name))
			return true;
	return false;
}

static bool part_mentions(const bson_t *doc, const char *part, const char *name)
{
	bson_iter_t at;

	return doc_find(doc, part, &at) && mentions(&at, name);
}

static bool part_uses(const struct search *s, const bson_t *doc, const char *part)
{
	return part_mentions(doc, part, s->field->name) &&
	       (!s->member || part_mentions(doc, part, s->member));
}

static int refuse(const struct search *s, const char *kind, const char *name)
{
	if (!s->next)
		return cell_refuse(
			s->call, CELL_FAILED_PRECONDITION,
			"the %s '%s' uses '%s' of %s, which this change drops; keep "
			"that member, or change the %s first",
			kind, name, s->member ?: s->field->name, s->collection, kind);
	if (s->member)
		return cell_refuse(
			s->call, CELL_FAILED_PRECONDITION,
			"the %s '%s' uses '%s' within the field '%s' of %s, and would "
			"not follow it; keep that name, or change the %s first",
			kind, name, s->member, s->field->name, s->collection, kind);
	if (strcmp(s->field->name, s->next->name) == 0)
		return cell_refuse(
			s->call, CELL_FAILED_PRECONDITION,
			"the %s '%s' uses the field '%s' of %s, whose values would "
			"get another form; change or drop the %s first",
			kind, name, s->field->name, s->collection, kind);
	return cell_refuse(
		s->call, CELL_FAILED_PRECONDITION,
		"the %s '%s' uses the field '%s' of %s, and would not follow it; add "
		"mongo::field(\"%s\") to '%s', or change the %s first",
		kind, name, s->field->name, s->collection, s->field->name,
		s->next->column->name, kind);
}

static bool index_breaks(const struct search *s, const bson_t *index)
{
	static const char *const parts[] = { "key", "partialFilterExpression", "weights",
					     "wildcardProjection" };

	/* Its filter would choose other documents, and its rule is about other fields. */
	if (!s->next)
		return part_uses(s, index, "partialFilterExpression") &&
		       !part_uses(s, index, "key");
	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
		if (part_uses(s, index, parts[i]))
			return true;
	return false;
}

static int indexes_take(void *userdata, const bson_t *indexes, size_t n)
{
	const struct search *s = userdata;

	for (const bson_t *it = indexes; it < indexes + n; it++) {
		if (starts_with(doc_text(it, "name"), INDEX_PREFIX) ||
		    strcmp(doc_text(it, "name"), "_id_") == 0)
			continue;
		if (index_breaks(s, it))
			return refuse(s, "index", doc_text(it, "name"));
	}
	return 0;
}

static bool reads_source(const struct search *s, const bson_t *entry)
{
	for (size_t i = 0; i < s->n_sources; i++)
		if (strcmp(doc_text(entry, "options.viewOn"), s->sources[i]) == 0 ||
		    part_mentions(entry, "options.pipeline", s->sources[i]))
			return true;
	return false;
}

static int source_add(struct search *s, const char *name)
{
	const char *copy = cell_arena_strdup(cell_arena(s->call), name);

	if (!copy)
		return no_memory(cell_error_slot(s->call), "a view");
	return cell_append(s->call, s->n_sources, s->sources, copy);
}

static int collections_take(void *userdata, const bson_t *entries, size_t n)
{
	struct search *s = userdata;
	int r = 0;

	for (const bson_t *it = entries; !r && it < entries + n; it++) {
		const char *name = doc_text(it, "name");

		/* The server itself refuses to drop a field that a validator requires. */
		if (s->next && strcmp(name, s->collection) == 0 &&
		    part_uses(s, it, "options.validator"))
			return refuse(s, "validator", name);
		if (strings_have(s->sources, s->n_sources, name) || !reads_source(s, it))
			continue;
		/* The view below it may have given the outer field another name. */
		if (part_mentions(it, "options.pipeline", s->member ?: s->field->name))
			return refuse(s, "view", name);
		r = source_add(s, name);
	}
	return r;
}

static int field_check(struct link *link, struct search s)
{
	int r = link_each(link, LINK_PLAIN, BCON_NEW("listIndexes", BCON_UTF8(s.collection)),
			  indexes_take, &s);

	if (r && link->fault.code != FAULT_NAMESPACE_NOT_FOUND)
		return r;
	r = source_add(&s, s.collection);
	/* A view may be listed before the one that it reads. */
	for (size_t n_known = 0; !r && n_known < s.n_sources;) {
		n_known = s.n_sources;
		r = link_each(link, LINK_PLAIN, BCON_NEW("listCollections", BCON_INT32(1)),
			      collections_take, &s);
	}
	return r;
}

static int drop_check(struct link *link, struct search s)
{
	s.next = NULL;
	return field_check(link, s);
}

/* Check each member below WAS that is gone or has another name below IS. */
static int members_check(struct link *link, struct search s, const struct cell_nested *was,
			 const struct cell_nested *is)
{
	int r = 0;

	for (const struct cell_nested *it = was + 1; !r && it < nested_next(was);
	     it = nested_next(it)) {
		const struct cell_nested *next = nested_find(is, it->name);

		if (!it->kind || it->form == CELL_NESTED_DROPPED)
			continue;
		s.member = it->name;
		if (!next || next->form == CELL_NESTED_DROPPED) {
			r = drop_check(link, s);
			continue;
		}
		if (strcmp(it->name, next->name) != 0)
			r = field_check(link, s);
		if (!r)
			r = members_check(link, s, it, next);
	}
	return r;
}

/* During a rollout, the table still has the columns that DECLARED drops. */
static bool is_dropped(const struct table_table *declared, const char *name)
{
	for (size_t i = 0; i < declared->n_columns; i++)
		if (strcmp(declared->columns[i].name, name) == 0)
			return false;
	return strings_have(declared->dropped, declared->n_dropped, name);
}

int dependents_check(struct link *link, const struct layout *from, const struct layout *to,
		     const struct table_table *declared)
{
	int r = 0;

	for (size_t i = 0; !r && i < from->schema->n_columns; i++) {
		struct search s = { .call = link->call,
				    .collection = from->collection,
				    .field = &from->fields[i] };
		const int next = schema_column_by_number(to->schema, s.field->column->number);

		if (next < 0 || is_dropped(declared, s.field->column->name)) {
			r = drop_check(link, s);
			continue;
		}
		s.next = &to->fields[next];
		/* Equal values differ once they are sealed. */
		if (strcmp(s.field->name, s.next->name) != 0 ||
		    (s.next->form == FORM_SEALED && s.field->form != FORM_SEALED))
			r = field_check(link, s);
		else if (s.field->form == FORM_NESTED && s.next->form == FORM_NESTED)
			r = members_check(link, s, s.field->shape, s.next->shape);
	}
	return r;
}
