# GnuTLS checks RS256 and ES256 signatures. Only signature.c sees it.
auth_PKGS += gnutls
auth_IMPURE += jose/signature
