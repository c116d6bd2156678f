# It writes JSON and CSV with the code of the commands.
security_ARCHIVES += $(COMMAND_LIB)
security_IMPURE += subject/catalog subject/findings subject/forget subject/journal subject/mesh subject/mistyped
security_IMPURE += subject/node subject/render subject/report subject/rpc subject/sweep
security_IMPURE += subject/reuse subject/tables
