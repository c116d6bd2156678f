#include "claims.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <strings.h>

#define SUBJECT_MAX 255 /* by OpenID Connect Core */

/* An issuer also signs other things with the same keys, such as the notice of a logout. */
static bool is_credential(const struct jose_token *token)
{
	const char *type = text_after(token->type, "application/") ?: token->type;

	return (!*type || strcasecmp(type, "jwt") == 0 || strcasecmp(type, "at+jwt") == 0) &&
	       !json_object_get(token->claims, "events");
}

int oidc_user_name(const char **ret_user, const struct oidc_settings *settings,
		   const struct jose_token *token, struct cell_arena *arena,
		   struct cell_error *err)
{
	const char *user;

	if (!is_credential(token))
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the token is neither an access token nor an ID token");
	for (const char *at = token->subject; *at; at++)
		if ((uint8_t)*at < ' ' || *at == 0x7f || at - token->subject >= SUBJECT_MAX)
			return cell_fail(err, CELL_UNAUTHENTICATED,
					 "the token's subject is too long, or not printable");
	user = cell_arena_printf(arena, "oidc.%s:%s", settings->name, token->subject);
	if (!user)
		return no_memory(err, "a user");
	*ret_user = user;
	return 0;
}

/* The claim at PATH, such as realm_access.roles. A name may have dots, too. */
static const json_t *claim_find(const json_t *object, const char *path)
{
	const json_t *found = json_object_get(object, path);

	for (const char *dot = path; object && !found && (dot = strchr(dot, '.')); dot++)
		found = claim_find(json_object_getn(object, path, (size_t)(dot - path)),
				   dot + 1);
	return found;
}

static bool words_have(const char *words, const char *word)
{
	for (size_t len; *words; words += len + (words[len] == ' ')) {
		len = strcspn(words, " ");
		if (len == strlen(word) && memcmp(words, word, len) == 0)
			return true;
	}
	return false;
}

static bool claims_have(const json_t *claims, const char *path, const char *value)
{
	const json_t *claim = claim_find(claims, path);

	/* Only scopes are words in one text. The group "ex admin" must not count as "admin".
	 */
	if (json_is_string(claim) && (strcmp(path, "scope") == 0 || strcmp(path, "scp") == 0))
		return words_have(json_string_value(claim), value);
	return jose_has(claim, value);
}

bool oidc_roles_add(struct grants *roles, const struct oidc_settings *settings,
		    const json_t *claims, struct cell_arena *arena)
{
	for (size_t i = 0; i < settings->n_mappings; i++) {
		const struct oidc_mapping *mapping = &settings->mappings[i];
		bool applies = strcmp(mapping->value, "*") == 0;

		for (size_t j = 0; !applies && j < settings->n_claims; j++)
			applies = claims_have(claims, settings->claims[j], mapping->value);
		if (applies && !grants_add(roles, &mapping->role, 1, arena))
			return false;
	}
	return true;
}
