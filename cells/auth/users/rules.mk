# GnuTLS normalises texts in rules.c. brake.c only parses addresses with <arpa/inet.h>.
auth_PKGS += gnutls
auth_IMPURE += users/accounts users/admin users/brake users/guess users/login users/rules
auth_IMPURE += users/email users/former users/holder users/reseal users/sealing users/session users/users
auth_IMPURE += users/nodes
