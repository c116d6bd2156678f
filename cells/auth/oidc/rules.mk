auth_IMPURE += oidc/oidc oidc/github oidc/issuer oidc/account oidc/login
