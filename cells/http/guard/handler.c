#include "handler.h"

#include <cell/codec.h>
#include <errno.h>
#include <sodium.h>

#define BLANKS " \t"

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

/* Many clients send Latin-1, whatever the challenge asks for. */
static int text_make(const char *at, size_t len, struct cell_arena *arena, char **ret_text)
{
	const bool is_latin1 = !cell_text_is_valid((const uint8_t *)at, len);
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
