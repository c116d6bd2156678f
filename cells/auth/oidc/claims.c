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
	/* A subject is unique only within its tenant. */
	if (settings->n_tenants)
		user = cell_arena_printf(arena, "oidc.%s:%s/%s", settings->name,
					 jose_text(token->claims, "tid"), token->subject);
	else
		user = cell_arena_printf(arena, "oidc.%s:%s", settings->name, token->subject);
	if (!user)
		return no_memory(err, "a user");
	*ret_user = user;
	return 0;
}

/* Some issuers write flags as texts. */
static bool is_true(const json_t *claims, const char *name)
{
	return json_is_true(json_object_get(claims, name)) ||
	       strcasecmp(jose_text(claims, name), "true") == 0;
}

/* Entra ID has a flag of its own: the owner of the address's domain is verified. */
static bool has_verified_email(const json_t *claims)
{
	if (json_object_get(claims, "email_verified"))
		return is_true(claims, "email_verified");
	return is_true(claims, "xms_edov");
}

int oidc_profile_read(struct profile *ret_profile, const json_t *claims,
		      struct cell_arena *arena, struct cell_error *err)
{
	struct profile profile = { .name = jose_text(claims, "name") };

	if (has_verified_email(claims))
		profile.email = jose_text(claims, "email");
	if (!profile_clean(&profile, arena))
		return no_memory(err, "a name");
	*ret_profile = profile;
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

/*
 * Whether CLAIMS say that VALUE is an address or number that the user has only typed in.
 * Other claims, such as preferred_username, may repeat it.
 */
static bool is_unverified(const struct oidc_settings *settings, const json_t *claims,
			  const char *value)
{
	static const struct {
		const char *claim, *flag;
	} pairs[] = { { "email", "email_verified" },
		      { "phone_number", "phone_number_verified" } };

	/* The administrator of any tenant can type in any address. */
	if (settings->n_tenants && !has_verified_email(claims) &&
	    strcasecmp(jose_text(claims, "email"), value) == 0)
		return true;
	for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
		const json_t *flag = json_object_get(claims, pairs[i].flag);

		if (!flag || is_true(claims, pairs[i].flag))
			continue;
		if (strcasecmp(jose_text(claims, pairs[i].claim), value) == 0 ||
		    jose_has(json_object_get(claims, pairs[i].claim), value))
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

static bool is_claimed(const struct oidc_settings *settings, struct oidc_claims claims,
		       const char *value)
{
	for (size_t i = 0; i < settings->n_claims; i++)
		if (claims_have(claims.id, settings->claims[i], value) ||
		    claims_have(claims.access, settings->claims[i], value))
			return true;
	return false;
}

/*
 * A distributed claim of OpenID Connect Core, 5.6.2: the token only says where to ask. In a
 * token that goes into a URL, Entra ID writes `hasgroups` instead.
 */
static bool is_elsewhere(const json_t *claims, const char *path)
{
	return json_object_get(json_object_get(claims, "_claim_names"), path) ||
	       (strcmp(path, "groups") == 0 && json_object_get(claims, "hasgroups"));
}

static const char *omitted_find(const struct oidc_settings *settings,
				struct oidc_claims claims)
{
	for (size_t i = 0; i < settings->n_claims; i++) {
		const char *path = settings->claims[i];

		if (claim_find(claims.id, path) || claim_find(claims.access, path))
			continue;
		if (is_elsewhere(claims.id, path) || is_elsewhere(claims.access, path))
			return path;
	}
	return NULL;
}

bool oidc_roles_find(struct oidc_roles *ret_roles, const struct oidc_settings *settings,
		     struct oidc_claims claims, struct cell_arena *arena)
{
	struct oidc_roles roles = { .omitted_claim = omitted_find(settings, claims) };

	for (size_t i = 0; i < settings->n_mappings; i++) {
		const struct oidc_mapping *mapping = &settings->mappings[i];
		const char *value = mapping->value;

		if (strcmp(value, "*") != 0 && !is_claimed(settings, claims, value))
			continue;
		if (is_unverified(settings, claims.id, value) ||
		    is_unverified(settings, claims.access, value))
			roles.withheld = mapping->role;
		else if (!grants_add(&roles.given, &mapping->role, 1, arena))
			return false;
	}
	*ret_roles = roles;
	return true;
}

bool oidc_has_factor(const json_t *claims)
{
	return jose_has(json_object_get(claims, "amr"), "mfa");
}
