/* The owner's indexes, validator and views name fields, and do not follow a migration. */
#include "collection.h"

#include <cell/internal/text.h>

struct search {
	struct cell_call *call;
	const char *collection;
	const struct field *field;
	const struct field *next; /* what it is to become */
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

static int refuse(const struct search *s, const char *kind, const char *name)
{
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

static int indexes_take(void *userdata, const bson_t *indexes, size_t n)
{
	static const char *const parts[] = { "key", "partialFilterExpression", "weights",
					     "wildcardProjection" };
	const struct search *s = userdata;

	for (const bson_t *it = indexes; it < indexes + n; it++) {
		if (starts_with(doc_text(it, "name"), INDEX_PREFIX) ||
		    strcmp(doc_text(it, "name"), "_id_") == 0)
			continue;
		for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
			if (part_mentions(it, parts[i], s->field->name))
				return refuse(s, "index", doc_text(it, "name"));
	}
	return 0;
}

static int collections_take(void *userdata, const bson_t *entries, size_t n)
{
	const struct search *s = userdata;

	for (const bson_t *it = entries; it < entries + n; it++) {
		const char *name = doc_text(it, "name");

		if (strcmp(name, s->collection) == 0 &&
		    part_mentions(it, "options.validator", s->field->name))
			return refuse(s, "validator", name);
		if (part_mentions(it, "options.pipeline", s->field->name) &&
		    (strcmp(doc_text(it, "options.viewOn"), s->collection) == 0 ||
		     part_mentions(it, "options.pipeline", s->collection)))
			return refuse(s, "view", name);
	}
	return 0;
}

static int field_check(struct link *link, struct search *s)
{
	int r = link_each(link, LINK_PLAIN, BCON_NEW("listIndexes", BCON_UTF8(s->collection)),
			  indexes_take, s);

	if (r && link->fault.code != FAULT_NAMESPACE_NOT_FOUND)
		return r;
	return link_each(link, LINK_PLAIN, BCON_NEW("listCollections", BCON_INT32(1)),
			 collections_take, s);
}

int dependents_check(struct link *link, const struct layout *from, const struct layout *to)
{
	int r = 0;

	for (size_t i = 0; !r && i < from->schema->n_columns; i++) {
		struct search s = { .call = link->call,
				    .collection = from->collection,
				    .field = &from->fields[i] };
		const int next = schema_column_by_number(to->schema, s.field->column->number);

		if (next < 0)
			continue;
		s.next = &to->fields[next];
		/* Equal values differ once they are sealed. */
		if (strcmp(s.field->name, s.next->name) != 0 ||
		    (s.next->form == FORM_SEALED && s.field->form != FORM_SEALED))
			r = field_check(link, &s);
	}
	return r;
}
