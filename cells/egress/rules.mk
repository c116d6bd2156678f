# Only curl.c sees libcurl.
egress_PKGS := libcurl
egress_IMPURE := curl
