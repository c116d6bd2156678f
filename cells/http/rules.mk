# It reads schemas and JSON with the code of the commands.
http_ARCHIVES := $(O)/lib/cells/graphql.a $(COMMAND_LIB) $(HTTP_LIB)
http_CMD_ARCHIVES = $(http_LIB) $(O)/lib/cells/graphql.a
http_LIBS := $(HTTP_LIBS)
http_HEADERS := $(HTTP_HEADERS)
http_IMPURE += follow route/dispatch route/failure
http_MAX_KIB := 1900
http_IMPURE += checks feed gzip
http_IMPURE += graphql/calls graphql/graphql graphql/operation graphql/socket
