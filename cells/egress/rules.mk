# Only curl.c sees libcurl.
# Only its build for GnuTLS reads the folder `authorities` as it is. Debian 13 has that one
# without a .pc file, if librdkafka-dev is installed.
egress_LIBS := $(filter /%,$(shell $(CC) -print-file-name=libcurl-gnutls.so.4 2>/dev/null))
egress_PKGS := $(if $(egress_LIBS),,libcurl)
egress_HEADERS := curl/curl.h
# In Debian 13, librdkafka-dev needs the headers of curl for OpenSSL, which exclude those for GnuTLS.
egress_LEAST := libcurl >= 7.88
egress_DEBS := libcurl3t64-gnutls,libcurl4-openssl-dev|libcurl4-gnutls-dev
egress_ARCHIVES := $(HTTP_LIB)
egress_IMPURE := curl dial proxy
egress_MAX_KIB := 540
