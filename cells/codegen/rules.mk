# People type `cell generate`. The command links the generator, so it needs no node.
codegen_VERBS := generate
codegen_CMD_SOURCES := $(GEN_SOURCES) $(filter-out $(addprefix cells/codegen/,cmd% macros.c main.c rpc.c struct/% worker.c), \
	$(wildcard cells/codegen/*.c cells/codegen/*/*.c))
# These files touch the disk or start processes.
codegen_IMPURE := disk protoc worker
codegen_LIBS := -lm
codegen_MAX_KIB := 950
