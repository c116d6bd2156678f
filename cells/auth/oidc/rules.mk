auth_IMPURE += oidc/oidc oidc/issuer oidc/login
