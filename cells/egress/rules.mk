# Only curl.c sees libcurl.
# Only its build for GnuTLS reads the folder `authorities` as it is. Debian 13 has that one
# without a .pc file, if librdkafka-dev is installed.
egress_LIBS := $(filter /%,$(shell $(CC) -print-file-name=libcurl-gnutls.so.4))
egress_PKGS := $(if $(egress_LIBS),,libcurl)
egress_IMPURE := curl
