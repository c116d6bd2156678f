/* Any text as a secret, an Authorization header, a name, a grant and a password. */
#include "auth/users/rules.h"
#include "auth/users/secret.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena;
	struct cell_error err;
	struct secret secret;
	const char *text, *normal, *bearer;

	cell_arena_init(&arena, 0);
	text = size ? cell_arena_strndup(&arena, (const char *)data, size) : "";
	for (enum secret_kind kind = 0; kind <= SECRET_LINK; kind++)
		if (secret_parse(&secret, kind, text))
			cell_assert(strcmp(secret.text, text) == 0);
	bearer = bearer_of(text);
	cell_assert(!bearer || *bearer != ' ');
	/* A name is stored in its normal form, and is looked up by that again. */
	normal = text_normalize(&arena, text);
	cell_assert(normal && strcmp(normal, text_normalize(&arena, normal)) == 0);
	if (user_name_check(normal, &err) == 0)
		cell_assert(*normal && !strpbrk(normal, ":, \n"));
	if (grants_check(&text, 1, &err) == 0)
		cell_assert(*text && !strpbrk(text, ", \n"));
	if (new_password_check(text, &err) == 0)
		cell_assert(strlen(text) >= PASSWORD_MIN_CHARS);
	cell_arena_deinit(&arena);
	return 0;
}
