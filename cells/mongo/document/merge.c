/* Changes a nested field, and keeps the members and types that other programs gave it. */
#include "nested.h"
#include "path.h"

#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/nested_json.h>

/* One value inside the field. */
struct part {
	const struct cell_nested *shape;
	const bson_iter_t *stored; /* NULL: it is new */
	json_t *before, *after;    /* as the struct has it */
	bool is_migration;
};

static int part_append(bson_t *doc, const char *key, const struct part *part);

static int appended(bool ok)
{
	return ok ? 0 : -ENOMEM;
}

/* ---- objects ---- */

static bool member_find(const bson_iter_t *object, const char *name, bson_iter_t *ret)
{
	return name && bson_iter_recurse(object, ret) && bson_iter_find(ret, name) &&
	       !BSON_ITER_HOLDS_NULL(ret);
}

/* The entry below SHAPE that has or had NAME; or NULL. */
static const struct cell_nested *shape_find(const struct cell_nested *shape, const char *name)
{
	if (shape->form == CELL_NESTED_MAP)
		return nested_next(shape + 1);
	return nested_find(shape, name);
}

static int member_append(bson_t *doc, const char *name, const struct part *object)
{
	struct part part = { .shape = shape_find(object->shape, name),
			     .before = json_object_get(object->before, name),
			     .after = json_object_get(object->after, name),
			     .is_migration = object->is_migration };
	const char *former = part.shape ? part.shape->former : NULL;
	bson_iter_t at;

	if (member_find(object->stored, name, &at)) {
		if (!part.before && json_object_get(object->before, former))
			return CELL_FAILED_PRECONDITION;
		/* A new member takes the value that is there. */
		if (!part.before)
			part.before = part.after;
		part.stored = &at;
	} else if (member_find(object->stored, former, &at)) {
		if (!part.before)
			part.before = json_object_get(object->before, former);
		part.stored = &at;
	}
	return part_append(doc, name, &part);
}

static bool is_unknown(const struct part *object, const char *name)
{
	if (json_object_get(object->before, name) || json_object_get(object->after, name))
		return false;
	return object->is_migration || !shape_find(object->shape, name);
}

static int object_append(bson_t *doc, const char *key, const struct part *object)
{
	cell_cleanup(doc_freep) bson_t *inner = bson_new();
	const char *name;
	json_t *member;
	bson_iter_t at;
	int r = appended(bson_iter_recurse(object->stored, &at));

	json_object_foreach(object->after, name, member) {
		if (!r)
			r = member_append(inner, name, object);
	}
	while (!r && bson_iter_next(&at))
		if (is_unknown(object, bson_iter_key(&at)))
			r = appended(bson_append_iter(inner, NULL, 0, &at));
	return r ?: appended(BSON_APPEND_DOCUMENT(doc, key, inner));
}

/* ---- lists ---- */

static bool has_number(json_t *json, double real)
{
	const char *name;
	json_t *inner;
	size_t i;

	json_array_foreach(json, i, inner)
		if (has_number(inner, real))
			return true;
	json_object_foreach(json, name, inner)
		if (has_number(inner, real))
			return true;
	return json_is_number(json) && json_number_value(json) == real;
}

/* Whether AT has members or types that SEEN does not show, or a number that AFTER has
 * rounded. */
static bool has_more(const bson_iter_t *at, json_t *seen, json_t *after)
{
	bson_iter_t inner;

	if (!seen)
		return !BSON_ITER_HOLDS_NULL(at);
	if (BSON_ITER_HOLDS_DOUBLE(at) && json_is_number(seen))
		return bson_iter_double(at) != json_number_value(seen) &&
		       has_number(after, json_number_value(seen));
	if (!bson_iter_recurse(at, &inner))
		return BSON_ITER_HOLDS_OID(at) || BSON_ITER_HOLDS_DATE_TIME(at) ||
		       BSON_ITER_HOLDS_BINARY(at) || BSON_ITER_HOLDS_DECIMAL128(at);
	for (size_t i = 0; bson_iter_next(&inner); i++)
		if (has_more(&inner,
			     json_array_get(seen, i)
				     ?: json_object_get(seen, bson_iter_key(&inner)),
			     after))
			return true;
	return false;
}

/* One place in the old list and in the new one. */
struct place {
	bson_iter_t stored;
	json_t *before; /* NULL behind the old list's end */
	bool is_taken;
	const struct place *source; /* of the new item */
};

static void place_take(struct place *place, struct place *source)
{
	place->source = source;
	source->is_taken = true;
}

/* Items have no identity. They are known if they are unchanged, or if only one is not. */
static int items_match(const struct part *list, struct place *places, size_t n)
{
	size_t n_new = 0, n_gone = 0, next = 0;
	struct place *changed = NULL;
	bool would_lose = false;

	for (size_t i = 0;
	     json_array_size(list->before) == json_array_size(list->after) && i < n; i++)
		if (places[i].before &&
		    (list->is_migration ||
		     json_equal(places[i].before, json_array_get(list->after, i))))
			place_take(&places[i], &places[i]);
	for (size_t i = 0; i < json_array_size(list->after); i++) {
		for (size_t k = 0; !places[i].source && k < n; k++, next = (next + 1) % n)
			if (!places[next].is_taken &&
			    json_equal(places[next].before, json_array_get(list->after, i)))
				place_take(&places[i], &places[next]);
		n_new += !places[i].source;
	}
	for (struct place *it = places; it < places + n; it++) {
		if (!it->before || it->is_taken)
			continue;
		n_gone++;
		would_lose |= has_more(&it->stored, it->before, list->after);
		changed = it;
	}
	if (n_new == 1 && n_gone == 1 && !changed->source)
		place_take(changed, changed);
	else if (n_new && would_lose)
		return CELL_FAILED_PRECONDITION;
	return 0;
}

static int list_merge(bson_t *doc, const char *key, const struct part *list)
{
	size_t n = BSON_MAX(json_array_size(list->before), json_array_size(list->after));
	struct place *places =
		aligned_alloc(_Alignof(struct place), (n + 1) * sizeof *places);
	cell_cleanup(doc_freep) bson_t *inner = bson_new();
	bson_iter_t at;
	int r = appended(places && bson_iter_recurse(list->stored, &at));

	for (size_t i = 0; !r && i < n; i++) {
		bool is_there = bson_iter_next(&at);

		places[i] =
			(struct place){ .stored = at,
					.before = is_there ? json_array_get(list->before, i)
							   : NULL };
	}
	if (!r)
		r = items_match(list, places, n);
	for (size_t i = 0; !r && i < json_array_size(list->after); i++) {
		struct part item = { .shape = list->shape,
				     .after = json_array_get(list->after, i),
				     .is_migration = list->is_migration };

		if (places[i].source) {
			item.stored = &places[i].source->stored;
			item.before = places[i].source->before;
		}
		r = part_append(inner, DOC_INDEX(i), &item);
	}
	free(places);
	return r ?: appended(BSON_APPEND_ARRAY(doc, key, inner));
}

/* ---- any value ---- */

/* A date or an ObjectId stays one, if TEXT is one. */
static bool text_append(bson_t *doc, const char *key, const bson_iter_t *stored,
			const char *text)
{
	cell_time time;
	bson_oid_t id;

	if (BSON_ITER_HOLDS_DATE_TIME(stored) && time_parse(&time, text))
		return BSON_APPEND_DATE_TIME(doc, key, time / 1000 - (time % 1000 < 0));
	if (!BSON_ITER_HOLDS_OID(stored) || strspn(text, "0123456789abcdef") != 24 ||
	    text[24])
		return BSON_APPEND_UTF8(doc, key, text);
	bson_oid_init_from_string(&id, text);
	return BSON_APPEND_OID(doc, key, &id);
}

/* Whether only Cell has written the value. That saves the search in long lists and maps. */
static bool is_ours(const struct part *part)
{
	cell_cleanup(doc_freep) bson_t *stored = bson_new(), *ours = bson_new();

	return bson_append_iter(stored, "", 0, part->stored) &&
	       nested_append_json(ours, "", part->before) && bson_equal(stored, ours);
}

static int part_append(bson_t *doc, const char *key, const struct part *part)
{
	if (!part->stored || !part->before || !part->shape || is_ours(part))
		return appended(nested_append_json(doc, key, part->after));
	if (json_equal(part->before, part->after))
		return appended(bson_append_iter(doc, key, -1, part->stored));
	if (BSON_ITER_HOLDS_DOCUMENT(part->stored) && json_is_object(part->after))
		return object_append(doc, key, part);
	if (BSON_ITER_HOLDS_ARRAY(part->stored) && json_is_array(part->after))
		return list_merge(doc, key, part);
	if (json_is_string(part->after))
		return appended(
			text_append(doc, key, part->stored, json_string_value(part->after)));
	return appended(nested_append_json(doc, key, part->after));
}

int nested_merge(bson_t *doc, const struct nested_change *change, struct cell_error *err)
{
	json_auto_t *before = nested_load(change->before),
		    *after = nested_load(change->after);
	struct part part = { .shape = change->to->shape,
			     .before = before,
			     .after = after,
			     .is_migration = change->from->column != change->to->column };
	const char *name = change->to->name;
	bson_iter_t at;
	int r;

	if (doc_find(change->stored, change->from->name, &at))
		part.stored = &at;
	r = before && after ? part_append(doc, name, &part) : -ENOMEM;
	if (r == -ENOMEM)
		return no_memory(err, "field '%s'", name);
	if (r)
		return cell_fail(err, r,
				 "%s: this would lose data that the struct does not have; %s",
				 name,
				 part.is_migration
					 ? "choose another name for the renamed member"
					 : "change one item of a list in each transaction");
	return 0;
}
