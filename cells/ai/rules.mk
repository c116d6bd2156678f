# Only cmd/http.c sees libcurl. It is the build that egress links; ../egress/rules.mk says why.
ai_CMD_LIBS := $(filter /%,$(shell $(CC) -print-file-name=libcurl-gnutls.so.4 2>/dev/null))
ai_CMD_PKGS := $(if $(ai_CMD_LIBS),,libcurl)
ai_HEADERS := curl/curl.h
ai_DEBS := libcurl3t64-gnutls,libcurl4-openssl-dev|libcurl4-gnutls-dev
ai_SHARED := yes
ai_MAX_KIB := 400
ai_ON_REQUEST := yes
