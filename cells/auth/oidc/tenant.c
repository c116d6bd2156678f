#include "tenant.h"

#include <cell/internal/text.h>

size_t tenant_base_len(const char *url)
{
	return len_before(url, "/organizations/v2.0") ?: len_before(url, "/common/v2.0");
}

bool tenant_has_issuer(const struct oidc_settings *settings, const char *tenant,
		       const char *issuer)
{
	const size_t len = tenant_base_len(settings->url);
	const char *rest;

	if (!len || strncmp(issuer, settings->url, len + 1) != 0)
		return false;
	rest = text_after(issuer + len + 1, tenant);
	return rest && strcmp(rest, "/v2.0") == 0;
}

const char *tenant_find(const struct oidc_settings *settings, const char *issuer)
{
	for (size_t i = 0; i < settings->n_tenants; i++)
		if (tenant_has_issuer(settings, settings->tenants[i], issuer))
			return settings->tenants[i];
	return NULL;
}
