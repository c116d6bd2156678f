/*
 * Entra ID has one endpoint for all its tenants, BASE/organizations/v2.0. But each tenant is
 * an issuer of its own, BASE/TENANT/v2.0. Pure.
 */
#pragma once

#include "settings.h"

/* Its discovery document and its keys have this in place of a tenant. */
#define TENANT_ANY "{tenantid}"

/* The length of BASE in the URL of such an endpoint; 0 for another URL. */
size_t tenant_base_len(const char *url);

/* Whether ISSUER is that of TENANT, at the endpoint of SETTINGS. */
bool tenant_has_issuer(const struct oidc_settings *settings, const char *tenant,
		       const char *issuer);

/* The listed tenant that has this ISSUER, or NULL. */
const char *tenant_find(const struct oidc_settings *settings, const char *issuer);
