# GnuTLS has the HMAC with SHA-1 for totp.c.
auth_PKGS += gnutls
auth_IMPURE += factor/demand factor/enrol factor/factor factor/totp
