#include "rules.h"

#include <cell/internal/array.h>
#include <cell/internal/out.h>
#include <cell/internal/text.h>
#include <cell/mail.h>
#include <ctype.h>
#include <gnutls/gnutls.h>

#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

int user_name_check(const char *name, struct cell_error *err)
{
	size_t len = strlen(name);

	if (len == 0 || len > USER_NAME_MAX_BYTES)
		return invalid(err, "a user's name has 1 to %d bytes, not %zu",
			       USER_NAME_MAX_BYTES, len);
	for (size_t i = 0, n; i < len; i += n) {
		uint32_t c;

		n = utf8_read(name + i, len - i, &c);
		if (!n || out_is_obeyed(c))
			return invalid(err, "a user's name must be printable UTF-8");
		/* A colon marks the users of applications and of issuers. */
		if (c == ' ' || c == ',' || c == ':')
			return invalid(err, "a user's name may not have '%c'", (char)c);
	}
	return 0;
}

int display_name_check(const char *name, struct cell_error *err)
{
	size_t len = strlen(name);

	if (len > PROFILE_NAME_MAX)
		return invalid(err, "a name has at most %d bytes", PROFILE_NAME_MAX);
	for (size_t i = 0, n; i < len; i += n) {
		uint32_t c;

		n = utf8_read(name + i, len - i, &c);
		if (!n || out_is_obeyed(c))
			return invalid(err, "a name may not have control characters");
	}
	return 0;
}

bool email_fold(char email[PROFILE_EMAIL_MAX + 1], const char *text)
{
	size_t len;

	text += strspn(text, " ");
	len = strlen(text);
	while (len && text[len - 1] == ' ')
		len--;
	if (len > PROFILE_EMAIL_MAX)
		return false;
	for (size_t i = 0; i < len; i++)
		email[i] = (char)tolower((uint8_t)text[i]);
	email[len] = '\0';
	return mail_address_is_valid(email);
}

/* Browsers read "//host" and "/\host" as another site, and skip tabs and line ends. */
bool is_local_path(const char *path)
{
	for (const char *at = path; *at; at++)
		if ((uint8_t)*at < ' ' || *at == '\\')
			return false;
	return path[0] == '/' && path[1] != '/' && strlen(path) <= LOCAL_PATH_MAX_BYTES;
}

static int grant_check(const char *grant, struct cell_error *err)
{
	size_t len = strlen(grant);

	if (strchr(grant, ','))
		return invalid(err,
			       "'%.64s' has a comma; give each role or permission by itself",
			       grant);
	if (len == 0 || len > GRANT_MAX_BYTES)
		return invalid(err, "a role or permission has 1 to %d bytes, not %zu",
			       GRANT_MAX_BYTES, len);
	for (const char *at = grant; *at; at++)
		if ((uint8_t)*at >= 0x80 || !(isalnum(*at) || strchr("._-:/", *at)))
			return invalid(err,
				       "'%s' may have only letters, digits and . _ - : /",
				       grant);
	return 0;
}

int grants_check(const char *const *grants, size_t n, struct cell_error *err)
{
	int r = 0;

	if (n > GRANTS_MAX)
		return invalid(err, "%zu roles and permissions, limit %d", n, GRANTS_MAX);
	for (size_t i = 0; !r && i < n; i++)
		r = grant_check(grants[i], err);
	return r;
}

int new_password_check(const char *password, struct cell_error *err)
{
	size_t n_chars = 0;

	for (const char *at = password; *at; at++)
		n_chars += (*at & 0xc0) != 0x80;
	if (n_chars < PASSWORD_MIN_CHARS)
		return invalid(err, "a password needs at least %d characters",
			       PASSWORD_MIN_CHARS);
	return 0;
}

char *text_normalize(struct cell_arena *arena, const char *text)
{
	gnutls_datum_t normal;
	char *copy;

	if (gnutls_utf8_password_normalize((const uint8_t *)text, (unsigned)strlen(text),
					   &normal, GNUTLS_UTF8_IGNORE_ERRS) < 0)
		return NULL;
	copy = cell_arena_strndup(arena, (const char *)normal.data, normal.size);
	explicit_bzero(normal.data, normal.size);
	gnutls_free(normal.data);
	return copy;
}

bool grants_add(struct grants *grants, const char *const *more, size_t n,
		struct cell_arena *arena)
{
	const char **all = array_copy(arena, grants->items, grants->n, n + 1, sizeof *all);

	if (!all)
		return false;
	for (size_t i = 0; i < n; i++)
		if (!strings_have(all, grants->n, more[i]))
			all[grants->n++] = more[i];
	strings_sort(all, grants->n);
	grants->items = all;
	return true;
}

bool grants_filter(struct grants *grants, const char *const *list, size_t n, bool is_listed,
		   struct cell_arena *arena)
{
	const char **kept = cell_arena_calloc(arena, grants->n + 1, sizeof *kept);
	size_t n_kept = 0;

	if (!kept)
		return false;
	for (size_t i = 0; i < grants->n; i++)
		if (strings_have(list, n, grants->items[i]) == is_listed)
			kept[n_kept++] = grants->items[i];
	*grants = (struct grants){ n_kept, kept };
	return true;
}

bool grants_are_equal(struct grants a, struct grants b)
{
	for (size_t i = 0; a.n == b.n && i < a.n; i++)
		if (strcmp(a.items[i], b.items[i]) != 0)
			return false;
	return a.n == b.n;
}
