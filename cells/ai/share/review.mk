# `cell ai review` adds this to the project's Makefile. It builds the program, and writes down
# how: one word a line.

cell_ai_others = $(cell_others:=.c) $(cell_tools) $(cell_tests) $(cell_helpers) $(cell_runtime)

.SECONDEXPANSION:
.PHONY: cell-ai-words
cell-ai-words: $$(cell_main)
	$(if $(cell_main),,$(error `cell ai review` needs a Makefile with the rules of cell-make(7)))
	@printf '%s\n' $(call cell_objects,$(cell_own)) $(cell_common) >"$$CELL_AI_WORK/objects"
	@printf '%s\n' $(COMPILE) >"$$CELL_AI_WORK/compile"
	@printf '%s\n' $(LDFLAGS) $(CELL_LIBS) >"$$CELL_AI_WORK/libraries"
	@grep -lE '\<ai::(review|test)' $(cell_ai_others) /dev/null | \
		sed 's/$$/: warning: it is not part of the program $(NAME), so it is not reviewed/' >&2
