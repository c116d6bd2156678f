# Only smtp.c sees libcurl. It is the build that egress links; ../egress/rules.mk says why.
mail_LIBS := $(filter /%,$(shell $(CC) -print-file-name=libcurl-gnutls.so.4 2>/dev/null))
mail_PKGS := $(if $(mail_LIBS),,libcurl)
mail_HEADERS := curl/curl.h
mail_LEAST := libcurl >= 7.88
mail_DEBS := libcurl3t64-gnutls,libcurl4-openssl-dev|libcurl4-gnutls-dev
mail_ARCHIVES := $(O)/lib/libcell-mail.a $(DUE_LIB)
mail_CMD_ARCHIVES := $(O)/lib/libcell-mail.a
# mime.c only formats a date, by <time.h>.
mail_IMPURE := admin checks delivery health mime queue smtp urgent
mail_MAX_KIB := 740
