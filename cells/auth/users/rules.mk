# GnuTLS normalises texts in rules.c. brake.c only parses addresses with <arpa/inet.h>.
auth_PKGS += gnutls
auth_IMPURE += $(addprefix users/,accounts admin brake guess login rules session users)
