# It reads schemas and JSON with the code of the commands.
http_ARCHIVES := $(COMMAND_LIB)
http_IMPURE += follow route/dispatch
