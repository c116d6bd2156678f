# It writes JSON and CSV with the code of the commands.
security_ARCHIVES += $(COMMAND_LIB)
security_IMPURE += $(addprefix subject/,catalog findings forget journal mesh node render report rpc sweep tables)
