# It reads schemas and JSON with the code of the commands.
http_ARCHIVES := $(COMMAND_LIB) $(HTTP_LIB)
http_CMD_ARCHIVES = $(http_LIB) $(HTTP_LIB)
http_LIBS := $(HTTP_LIBS)
http_HEADERS := $(HTTP_HEADERS)
http_IMPURE += follow route/dispatch route/failure
http_MAX_KIB := 1760
http_IMPURE += checks feed gzip roles
http_IMPURE += graphql/calls graphql/change graphql/executor graphql/graphql graphql/operation
http_IMPURE += graphql/run graphql/socket
