#include "github.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

json_t *github_discovery(const struct oidc_settings *settings)
{
	return json_pack("{s:s+, s:s+, s:[s]}", "authorization_endpoint", settings->url,
			 "/authorize", "token_endpoint", settings->url, "/access_token",
			 "token_endpoint_auth_methods_supported", "client_secret_post");
}

/* GitHub's own servers have a host for the API, and Enterprise Server has a path. */
static const char *api_url(struct cell_arena *arena, const char *issuer, const char *path)
{
	const char *host = text_after(issuer, "https://") ?: "";

	if (strcmp(host, "github.com" GITHUB_PATH) == 0 ||
	    len_before(host, ".ghe.com" GITHUB_PATH))
		return cell_arena_printf(arena, "https://api.%.*s%s",
					 (int)len_before(host, GITHUB_PATH), host, path);
	return cell_arena_printf(arena, "%.*s/api/v3%s", (int)len_before(issuer, GITHUB_PATH),
				 issuer, path);
}

/* The primary address if it is verified, or "". That of the public profile has no such flag.
 */
static const char *email_find(const json_t *emails)
{
	for (size_t i = 0; i < json_array_size(emails); i++) {
		const json_t *it = json_array_get(emails, i);

		if (json_is_true(json_object_get(it, "primary")) &&
		    json_is_true(json_object_get(it, "verified")))
			return jose_text(it, "email");
	}
	return "";
}

/* A login can pass to another person, so the subject is the number. */
static json_t *claims_new(const json_t *user, json_int_t id, const char *email)
{
	const char *name = jose_text(user, "name"), *login = jose_text(user, "login");
	char subject[24];

	(void)snprintf(subject, sizeof subject, "%" JSON_INTEGER_FORMAT, id);
	return json_pack("{ss ss ss ss sb}", "sub", subject, "login", login, "name",
			 *name ? name : login, "email", email, "email_verified", *email != 0);
}

int github_claims(struct cell_call *call, const struct oidc_settings *settings,
		  const char *token, json_t **ret_claims)
{
	struct cell_arena *arena = cell_arena(call);
	json_auto_t *user = NULL, *emails = NULL;
	int status = issuer_get(call, api_url(arena, settings->url, "/user"), token, &user);
	const json_int_t id = json_integer_value(json_object_get(user, "id"));

	if (status < 0)
		return status;
	if (status != 200 || id <= 0)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "its API names no user; /user answers %d", status);
	status = issuer_get(call, api_url(arena, settings->url, "/user/emails?per_page=100"),
			    token, &emails);
	if (status < 0)
		return status;
	/* A user may withhold the scope, and a GitHub App may lack the permission. */
	if (status != 200 && status != 403 && status != 404)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "/user/emails of its API answers %d", status);
	*ret_claims = claims_new(user, id, email_find(emails));
	return *ret_claims ? 0 : no_memory(cell_error_slot(call), "a user");
}
