#include "tree.h"

#include <cell/internal/array.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <errno.h>

struct route_node {
	const char *segment;
	struct route_node *literals, *next; /* the first child, and the next sibling */
	struct route_node *one, *rest;      /* the children for '*' and '**' */
	const struct route **routes;        /* that end here */
	size_t n_routes;
};

static bool is_same(const char *a, const char *b)
{
	return a == b || (a && b && strcmp(a, b) == 0);
}

/* ---- building ---- */

static struct route_node **link_of(struct route_node *node, const char *segment)
{
	struct route_node **link = &node->literals;

	if (*segment == '*')
		return is_same(segment, SEGMENT_ONE) ? &node->one : &node->rest;
	while (*link && !is_same((*link)->segment, segment))
		link = &(*link)->next;
	return link;
}

/* Whether ROUTE also has all paths below its own. */
static bool is_prefix(const struct route *route)
{
	return route->kind == ROUTE_FILES || route->kind == ROUTE_PORT;
}

static bool is_port_guard(const struct route *route)
{
	return route->kind == ROUTE_PORT && route->guard.text;
}

static bool clash(const struct route *a, const struct route *b)
{
	if (is_port_guard(a) || is_port_guard(b))
		return is_port_guard(a) == is_port_guard(b) &&
		       is_same(a->cell->ref.cell, b->cell->ref.cell);
	if (is_prefix(a) || is_prefix(b))
		return is_prefix(a) == is_prefix(b);
	return is_same(a->pattern.suffix, b->pattern.suffix) &&
	       (a->kind == ROUTE_RPC || b->kind == ROUTE_RPC || is_same(a->verb, b->verb));
}

int tree_add(struct route_node **root, struct cell_arena *arena, const struct route *route,
	     const struct route **ret_other)
{
	struct route_node **link = root, *node = NULL;
	size_t n = route->pattern.n_segments;
	const struct route **added;

	/* Files at "/a/" are those at "/a". */
	n -= is_prefix(route) && !*route->pattern.segments[n - 1];
	for (size_t i = 0; i <= n; i++) {
		if (i)
			link = link_of(node, route->pattern.segments[i - 1]);
		node = *link = *link ?: cell_arena_calloc(arena, 1, sizeof *node);
		if (!node)
			return -ENOMEM;
		node->segment = i ? route->pattern.segments[i - 1] : "";
	}
	for (size_t i = 0; i < node->n_routes; i++)
		if (clash(*ret_other = node->routes[i], route))
			return 0;
	*ret_other = NULL;
	added = array_push(arena, node->routes, node->n_routes);
	if (added)
		*added = route;
	return added ? 0 : -ENOMEM;
}

/* ---- matching ---- */

struct search {
	const char *verb;
	const char *raw[ROUTE_SEGMENTS_MAX +
			1]; /* where each segment starts; one more at the end */
	char *segments[ROUTE_SEGMENTS_MAX]; /* decoded */
	size_t n;
	const char *suffix;  /* that the route must have, or NULL */
	struct strbuf allow; /* the verbs of the routes that match otherwise */
};

/*
 * Decode the bytes from AT to END into OUT, with a NUL. Returns what follows that. NULL if
 * they are not UTF-8, or have a broken escape or a NUL. The bytes in KEPT stay escaped.
 */
static char *decode(char *out, const char *at, const char *end, const char *kept)
{
	char *start = out;
	unsigned bits = 0;

	for (; at < end; at++, out++) {
		*out = *at;
		if (*at == '%') {
			if (end - at < 3 || hex_digit(at[1]) < 0 || hex_digit(at[2]) < 0)
				return NULL;
			*out = (char)(hex_digit(at[1]) << 4 | hex_digit(at[2]));
			if (*out && strchr(kept, *out))
				*out = '%';
			else
				at += 2;
		}
		if (!*out)
			return NULL;
		bits |= (uint8_t)*out;
	}
	for (size_t len; bits >= 0x80 && start < out; start += len)
		if (!(len = utf8_read(start, (size_t)(out - start), NULL)))
			return NULL;
	*out = '\0';
	return out + 1;
}

/* OUT has room for PATH. False if that is no valid path. */
static bool split(struct search *search, const char *path, char *out)
{
	for (; *path == '/' && search->n < ROUTE_SEGMENTS_MAX; search->n++) {
		char *segment = search->segments[search->n] = out;

		search->raw[search->n] = ++path;
		path = strchrnul(path, '/');
		out = decode(out, search->raw[search->n], path, "");
		if (!out || (*segment == '.' && (!segment[1] || is_same(segment, ".."))))
			return false;
	}
	search->raw[search->n] = path + 1;
	return search->n && !*path;
}

static const struct route *find_at(struct search *search, const struct route_node *node)
{
	for (size_t i = 0; i < node->n_routes; i++) {
		const struct route *route = node->routes[i];

		if (is_prefix(route) ||
		    !is_same(route->pattern.suffix, search->suffix))
			continue;
		if (route->kind == ROUTE_RPC || strcmp(route->verb, search->verb) == 0)
			return route;
	}
	return NULL;
}

static void allow_add(struct search *search, const struct route_node *node)
{
	for (size_t i = 0; i < node->n_routes; i++) {
		const struct route *route = node->routes[i];

		if ((route->kind == ROUTE_REST || route->kind == ROUTE_GRAPHQL) &&
		    is_same(route->pattern.suffix, search->suffix) &&
		    !strstr(search->allow.text ?: "", route->verb))
			strbuf_put(&search->allow, "%s%s%s", search->allow.len ? ", " : "",
				   route->verb, is_same(route->verb, "GET") ? ", HEAD" : "");
	}
}

static const struct route_node *literal_find(const struct route_node *node,
					     const char *segment)
{
	for (node = node->literals; node; node = node->next)
		if (*node->segment == *segment && strcmp(node->segment, segment) == 0)
			break;
	return node;
}

/* From the segment I on. Each node is seen once at most. */
static const struct route *find(struct search *search, const struct route_node *node,
				size_t i)
{
	const struct route *found = NULL;

	if (!node)
		return NULL;
	if (i < search->n) {
		found = find(search, literal_find(node, search->segments[i]), i + 1);
		if (!found && *search->segments[i])
			found = find(search, node->one, i + 1);
	} else if (!(found = find_at(search, node))) {
		allow_add(search, node);
	}
	return found ?: find(search, node->rest, search->n);
}

/* First, the last segment may end in a route's suffix: "7:cancel". */
static const struct route *find_with_suffix(struct search *search,
					    const struct route_node *root)
{
	const char *end = search->raw[search->n] - 1, *last = search->raw[search->n - 1];
	const char *colon = memrchr(last, ':', (size_t)(end - last));
	char *cut = colon ? strrchr(search->segments[search->n - 1], ':') : NULL;
	const struct route *found;

	if (!cut)
		return find(search, root, 0);
	*cut = '\0';
	search->suffix = colon + 1;
	search->raw[search->n] = colon + 1;
	found = find(search, root, 0);
	if (found || search->allow.len)
		return found;
	*cut = ':';
	search->suffix = NULL;
	search->raw[search->n] = end + 1;
	return find(search, root, 0);
}

/* The files with the longest path. */
static bool find_files(const struct search *search, const struct route_node *node,
		       struct match *match)
{
	for (size_t i = 0; node; i++) {
		for (size_t k = 0; k < node->n_routes; k++)
			if (node->routes[k]->kind == ROUTE_FILES) {
				match->route = node->routes[k];
				match->rest = i < search->n ? search->raw[i] : "";
			}
		node = i < search->n ? literal_find(node, search->segments[i]) : NULL;
	}
	return match->route;
}

/* A value of several segments keeps "%2F" and "%25", so that it names only one path. */
static int values_take(const struct search *search, struct cell_arena *arena,
		       struct match *match)
{
	const struct pattern *pattern = &match->route->pattern;

	for (size_t i = 0; i < pattern->n_names; i++) {
		size_t first = pattern->spans[i].first, last = pattern->spans[i].last;
		bool is_rest = is_same(pattern->segments[last], SEGMENT_REST);
		const char *at = search->raw[first];
		const char *end = search->raw[is_rest ? search->n : last + 1] - 1;
		char *value;

		if (first == search->n || (first == last && !is_rest)) {
			match->values[i] = first < search->n ? search->segments[first] : "";
			continue;
		}
		match->values[i] = value = cell_arena_alloc(arena, (size_t)(end - at) + 1);
		if (!value)
			return -ENOMEM;
		(void)decode(value, at, end, "/%");
	}
	return 0;
}

int route_match(const struct route_node *root, const char *verb, const char *path,
		struct cell_arena *arena, struct match *match)
{
	char *room = cell_arena_alloc(arena, strlen(path) + 1);
	struct search search;

	search.verb = verb;
	search.n = 0;
	search.suffix = NULL;
	search.allow = (struct strbuf){ .arena = arena };
	if (!room)
		return -ENOMEM;
	if (!split(&search, path, room))
		return ROUTE_BAD_PATH;
	match->route = find_with_suffix(&search, root);
	if (match->route)
		return values_take(&search, arena, match);
	match->allow = search.allow.len ? search.allow.text : NULL;
	if (is_same(verb, "GET") && find_files(&search, root, match)) {
		(void)decode(room, match->rest, strchr(match->rest, '\0'), "/");
		match->rest = room;
		return 0;
	}
	return search.allow.failed ? -ENOMEM
	       : search.allow.len  ? ROUTE_WRONG_VERB
				   : ROUTE_ABSENT;
}
