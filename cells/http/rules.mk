# It reads schemas and JSON with the code of the commands.
http_ARCHIVES := $(COMMAND_LIB) $(HTTP_LIB)
http_LIBS := $(HTTP_LIBS)
http_IMPURE += follow route/dispatch
