#include "tags.h"

#include "conduit.h"

#include <stdlib.h>
#include <string.h>

struct [[cell::message]] tag_list {
	size_t n_tags;
	const char *const *tags;
};

static int name_compare(const void *left, const void *right)
{
	const char *const *left_name = left;
	const char *const *right_name = right;

	return strcmp(*left_name, *right_name);
}

int tags_normalize(struct cell_call *call, struct article *article)
{
	const char **names;
	size_t n_unique = 0;

	names = cell_arena_calloc(cell_arena(call), article->n_tags, sizeof *names);
	if (!names)
		return -ENOMEM;
	for (size_t i = 0; i < article->n_tags; i++)
		names[i] = article->tags[i];
	qsort(names, article->n_tags, sizeof *names, name_compare);

	for (size_t i = 0; i < article->n_tags; i++) {
		if (n_unique == 0 || strcmp(names[i], names[n_unique - 1]) != 0)
			names[n_unique++] = names[i];
	}
	article->n_tags = n_unique;
	article->tags = names;
	return 0;
}

int tags_store(struct cell_call *call, const struct article *article)
{
	for (size_t i = 0; i < article->n_tags; i++) {
		struct tag tag = { .name = article->tags[i], .article = article->id };
		int err = tag_put(call, &tag);

		if (err)
			return err;
	}
	return 0;
}

int tags_replace(struct cell_call *call, struct article *article, size_t n_names,
		 const char *const *names)
{
	int err;

	for (size_t i = 0; i < article->n_tags; i++) {
		err = tag_delete(call, article->tags[i], article->id);
		if (err)
			return err;
	}
	article->n_tags = n_names;
	article->tags = names;
	err = tags_normalize(call, article);
	if (err)
		return err;
	return tags_store(call, article);
}

/* A row of the query below. Its columns fill the members of the same names. */
struct popular_tag {
	const char *name;
};

[[db::query("SELECT name FROM tag GROUP BY name ORDER BY count(*) DESC, name LIMIT 20")]]
static int query_popular_tags(struct cell_call *call, size_t *ret_n,
			      struct popular_tag **ret_rows);

/* List the 20 tags that most articles have. */
[[cell::handler, http::get("/tags", public = true)]]
static int list_tags(struct cell_call *call, struct tag_list *out)
{
	struct popular_tag *rows;
	size_t n_rows;
	int err;

	err = query_popular_tags(call, &n_rows, &rows);
	if (err)
		return err;

	for (size_t i = 0; i < n_rows; i++) {
		err = cell_append(call, out->n_tags, out->tags, rows[i].name);
		if (err)
			return err;
	}
	return 0;
}
