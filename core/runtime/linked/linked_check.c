/* Checks that a stand-in and its caller have the same messages. */
#include "linked.h"

#include <cell/cell.h>
#include <string.h>

/* Types of one method that are looked at: the largest public ones have some hundred. */
#define PARTS_MAX 512

/* The field that starts at TEXT, or "nothing". */
static const char *field_at(const char *text, int *ret_len)
{
	*ret_len = *text ? (int)strcspn(text, ";") : 7;
	return *text ? text : "nothing";
}

/* Say the first field at which the two part. */
static int differ(const struct cell_method *method, const struct cell_message_type *type,
		  const char *theirs, const char *ours, struct cell_error *err)
{
	size_t at = 0, i = 0;
	int theirs_len, ours_len;

	for (; theirs[i] && theirs[i] == ours[i]; i++)
		if (theirs[i] == ';')
			at = i + 2;
	theirs += at;
	ours += at;
	/* One ends here, the other goes on. */
	if (i >= at && !theirs[i - at] && ours[i - at] == ';') {
		theirs += i - at;
		ours += i - at + 2;
	} else if (i >= at && !ours[i - at] && theirs[i - at] == ';') {
		ours += i - at;
		theirs += i - at + 2;
	}
	theirs = field_at(theirs, &theirs_len);
	ours = field_at(ours, &ours_len);
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "%s: the service linked in has '%.*s' in %s, but its caller's "
			 "schema has '%.*s'",
			 method->full_name, theirs_len, theirs, type->name, ours_len, ours);
}

/* How often SHAPE says "message": what PARTS has. */
static size_t parts_count(const char *shape)
{
	size_t n = 0;

	for (; *shape; shape += strcspn(shape, ";"), shape += *shape ? 2 : 0) {
		size_t len = strcspn(shape, ";");
		const char *word = memmem(shape, len, "message", 7);

		/* The last word is a name. */
		n += word && memchr(word, ' ', len - (size_t)(word - shape));
	}
	return n;
}

/* Pairs that were held against each other, as messages may contain themselves. */
struct seen {
	size_t n;
	const struct cell_message_type *pairs[PARTS_MAX][2];
};

static bool seen_add(struct seen *seen, const struct cell_message_type *theirs,
		     const struct cell_message_type *ours)
{
	for (size_t i = 0; i < seen->n; i++)
		if (seen->pairs[i][0] == theirs && seen->pairs[i][1] == ours)
			return false;
	if (seen->n == PARTS_MAX)
		return false;
	seen->pairs[seen->n][0] = theirs;
	seen->pairs[seen->n++][1] = ours;
	return true;
}

static int types_check(const struct cell_method *method,
		       const struct cell_message_type *theirs,
		       const struct cell_message_type *ours, struct seen *seen,
		       struct cell_error *err)
{
	int r = 0;

	if (!theirs->shape || !ours->shape || !seen_add(seen, theirs, ours))
		return 0;
	if (strcmp(theirs->shape, ours->shape) != 0)
		return differ(method, theirs, theirs->shape, ours->shape, err);
	for (size_t i = 0, n = parts_count(ours->shape); r == 0 && i < n; i++)
		r = types_check(method, theirs->parts[i], ours->parts[i], seen, err);
	return r;
}

static const struct cell_method *linked_method(const struct runtime *rt, uint32_t hash)
{
	for (size_t i = 0; i < rt->linked->n_services; i++)
		for (size_t k = 0; k < rt->linked->services[i].n_methods; k++)
			if (rt->linked->services[i].methods[k]->method.hash == hash)
				return &rt->linked->services[i].methods[k]->method;
	return NULL;
}

int linked_check(const struct runtime *rt, const struct cell_method *method, struct cell_error *err)
{
	const unsigned streams = CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM;
	const struct cell_method *theirs = linked_method(rt, method->hash);
	struct seen seen;
	int r;

	/* Who serves no such method says so. */
	if (!theirs || theirs == method)
		return 0;
	if ((theirs->flags ^ method->flags) & streams)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"%s: the service linked in and its caller disagree about streaming",
			method->full_name);
	seen.n = 0;
	r = types_check(method, theirs->in, method->in, &seen, err);
	return r < 0 ? r : types_check(method, theirs->out, method->out, &seen, err);
}
