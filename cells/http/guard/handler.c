#include "handler.h"

#include "../route/route.h"
#include "auth_marks.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <sodium.h>
#include <stdio.h>

#define BLANKS " \t"

bool handler_has_scheme(const struct handler *handler, const char *scheme)
{
	return strcasecmp(handler->header, "authorization") == 0 &&
	       strcasecmp(handler->scheme, scheme) == 0;
}

/* ---- the table of routes ---- */

/* Some browsers read only the first challenge of a header, so Basic wins. */
static int challenge_set(struct handlers *all, const struct handler *it,
			 struct cell_arena *arena)
{
	if (handler_has_scheme(it, "basic"))
		all->challenge =
			cell_arena_printf(arena, "Basic realm=\"%s\", charset=\"UTF-8\"",
					  it->cell);
	else if (!all->challenge && *it->scheme && handler_has_scheme(it, it->scheme))
		all->challenge =
			cell_arena_printf(arena, "%s realm=\"%s\"", it->scheme, it->cell);
	else
		return 0;
	return all->challenge ? 0 : -ENOMEM;
}

int handlers_read(struct route_cell *cell, const struct schema_service *service,
		  struct cell_arena *arena, struct cell_error *err)
{
	struct handlers *all = &cell->handlers;
	struct auth_handler_list list;

	if (schema_mark(&service->options, MARK_HANDLERS, &auth_handler_list_type, &list,
			arena, err) < 0)
		return cell_wrap(err, CELL_INVALID_ARGUMENT, "%s", service->name);
	for (size_t i = 0; i < list.n_handler; i++) {
		const struct auth_handler *mark = &list.handler[i];
		const char *fault = handler_fault(mark->header, mark->scheme);
		struct handler *it;

		if (fault)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the handler for '%.64s': %s", mark->header, fault);
		it = array_push(arena, all->own, all->n_own);
		if (!it)
			return no_memory(err, "a handler");
		*it = (struct handler){ 0 };
		(void)snprintf(it->cell, sizeof it->cell, "%s", cell->ref.cell);
		(void)snprintf(it->header, sizeof it->header, "%s", mark->header);
		(void)snprintf(it->scheme, sizeof it->scheme, "%s", mark->scheme);
		if (challenge_set(all, it, arena) < 0)
			return no_memory(err, "a handler");
	}
	return 0;
}

static bool share_a_host(const struct ops_site *a, const struct ops_site *b)
{
	for (size_t i = 0; i < a->n_hosts; i++)
		if (strings_have(b->hosts, b->n_hosts, a->hosts[i]))
			return true;
	return !a->n_hosts && !b->n_hosts;
}

static bool has_basic(const struct route_cell *cell)
{
	for (size_t i = 0; i < cell->handlers.n_own; i++)
		if (handler_has_scheme(&cell->handlers.own[i], "basic"))
			return true;
	return false;
}

static int others_add(struct route_cell *cell, const struct route_cell *other,
		      struct cell_arena *arena, struct cell_error *err)
{
	const bool is_shared = share_a_host(cell->site, other->site);
	struct handlers *all = &cell->handlers;

	if (strcmp(cell->ref.cell, other->ref.cell) == 0)
		return 0;
	if (is_shared && has_basic(cell) && has_basic(other))
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"%s and %s both ask for Basic, so browsers would send each the other's passwords; give each its own host, see cell-site(7)",
			cell->ref.cell, other->ref.cell);
	/* On the door's own port, a cell without a host answers for every host. */
	if (!is_shared && cell->site->n_hosts)
		return 0;
	for (size_t i = 0; i < other->handlers.n_own; i++) {
		struct handler *it = array_push(arena, all->others, all->n_others);

		if (!it)
			return no_memory(err, "a handler");
		*it = other->handlers.own[i];
	}
	return 0;
}

int handlers_compare(struct route_table *table, struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; i < table->n_cells; i++)
		for (size_t k = 0; r == 0 && k < table->n_cells; k++)
			r = others_add(&table->cells[i], &table->cells[k], &table->arena,
				       err);
	return r;
}

/* ---- a request ---- */

/* A JWT or a secret of the cell auth opens other cells, too. So no handler gets one. */
static bool is_for_auth(const struct exchange_header *header)
{
	const struct credential it = credential_of(header);

	if (!it.kind)
		return false;
	/* These letters are a JSON object's first bytes in base64. */
	if (starts_with(it.at, "ey") || starts_with(it.at, "ew"))
		return strchr(it.at, '.') != strrchr(it.at, '.');
	return starts_with(it.at, "cell_");
}

/* The text behind SCHEME, or NULL if VALUE has another. */
static const char *scheme_skip(const char *value, const char *scheme)
{
	const size_t len = strcspn(value, BLANKS);

	if (len != strlen(scheme) || strncasecmp(value, scheme, len) != 0)
		return NULL;
	return value + len + strspn(value + len, BLANKS);
}

/* A handler with the right scheme comes before one without any. */
static struct credential match(const struct handler *list, size_t n,
			       const struct exchange_header *header)
{
	struct credential found = { 0 };

	for (size_t i = 0; i < n; i++) {
		const struct handler *it = &list[i];
		const char *text = header->value;

		if (strcasecmp(it->header, header->name) != 0 || is_for_auth(header))
			continue;
		if (*it->scheme)
			text = scheme_skip(text, it->scheme);
		if (text && (!found.kind || *it->scheme))
			found = (struct credential){ .kind = CREDENTIAL_HANDLED,
						     .at = text,
						     .len = strlen(text),
						     .handler = it };
	}
	return found;
}

static bool is_for_other(const struct handlers *all, const struct exchange_header *header)
{
	const struct handler *other = match(all->others, all->n_others, header).handler;
	const struct handler *own = match(all->own, all->n_own, header).handler;

	return other && (!own || (*other->scheme && !*own->scheme));
}

bool credential_is_ambient(struct credential credential)
{
	const struct handler *handler = credential.handler;

	if (!handler)
		return credential.kind == CREDENTIAL_COOKIE;
	if (handler_has_scheme(handler, ""))
		return scheme_skip(credential.at, "basic") ||
		       scheme_skip(credential.at, "digest") ||
		       scheme_skip(credential.at, "negotiate");
	return handler_has_scheme(handler, "basic") ||
	       handler_has_scheme(handler, "digest") ||
	       handler_has_scheme(handler, "negotiate");
}

struct credential handlers_find(const struct handlers *all, const struct exchange *exchange)
{
	struct credential best = credential_find(exchange);

	for (size_t i = 0; all->n_own && i < exchange->n_headers; i++) {
		const struct exchange_header *header = &exchange->headers[i];
		const struct credential it = match(all->own, all->n_own, header);

		if (!it.len || is_for_other(all, header))
			continue;
		if (!credential_is_ambient(it))
			return it;
		if (best.kind <= CREDENTIAL_COOKIE)
			best = it;
	}
	return best;
}

static bool is_utf8(const char *at, size_t len)
{
	size_t n;

	while (len && (n = utf8_read(at, len, NULL))) {
		at += n;
		len -= n;
	}
	return !len;
}

/* Many clients send Latin-1, whatever the challenge asks for. */
static int text_make(const char *at, size_t len, struct cell_arena *arena, char **ret_text)
{
	const bool is_latin1 = !is_utf8(at, len);
	char *text = cell_arena_calloc(arena, 2 * len + 1, 1), *end = text;

	if (!text)
		return -ENOMEM;
	for (size_t i = 0; i < len; i++) {
		if ((uint8_t)at[i] < ' ' || at[i] == 0x7f)
			return CELL_UNAUTHENTICATED;
		if (is_latin1)
			end += utf8_put(end, (uint8_t)at[i]);
		else
			*end++ = at[i];
	}
	*ret_text = text;
	return 0;
}

int handler_decode(struct credential credential, struct cell_arena *arena, char **ret_text)
{
	char pair[HANDLED_MAX_BYTES];
	int r = CELL_UNAUTHENTICATED;
	size_t len;

	if (credential.len > HANDLED_MAX_BYTES)
		return r;
	if (strcasecmp(credential.handler->scheme, "basic") != 0)
		return text_make(credential.at, credential.len, arena, ret_text);
	if (sodium_base642bin((uint8_t *)pair, sizeof pair, credential.at, credential.len,
			      NULL, &len, NULL, sodium_base64_VARIANT_ORIGINAL) == 0 &&
	    memchr(pair, ':', len))
		r = text_make(pair, len, arena, ret_text);
	sodium_memzero(pair, sizeof pair);
	return r;
}

int handlers_hide(const struct handlers *all, bool is_guarded, struct exchange *exchange,
		  struct cell_arena *arena)
{
	struct exchange_header *kept;
	size_t n = 0;

	if (!all->n_own && !all->n_others)
		return 0;
	kept = cell_arena_calloc(arena, exchange->n_headers + 1, sizeof *kept);
	if (!kept)
		return -ENOMEM;
	for (size_t i = 0; i < exchange->n_headers; i++) {
		const struct exchange_header *header = &exchange->headers[i];

		if (is_guarded && match(all->own, all->n_own, header).kind)
			continue;
		if (!is_for_other(all, header))
			kept[n++] = *header;
	}
	exchange->headers = kept;
	exchange->n_headers = n;
	return 0;
}
