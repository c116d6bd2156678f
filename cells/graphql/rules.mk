# It reads schemas and JSON with the code of the commands.
graphql_ARCHIVES := $(COMMAND_LIB)
graphql_MAX_KIB := 596
graphql_IMPURE += operation
