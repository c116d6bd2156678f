# $(call say,KIND,FILE) begins a line of a recipe. With V=1, make shows the command instead.
#
# The many steps of building C share one count of compiles: a terminal has it on one line, and
# a log gets every 200th. make itself counts, so no process starts. Other steps get a line each.

ifeq ($(V),)
say = @$(if $(filter $(1),CC AS AR LD GEN),$(progress),printf '  %-5s %s\n' $(1) $(2);)
else
say =
endif

# One word for each compile so far. The Makefile sets COMPILES_TOTAL if it knows the number.
COMPILES :=
count_compile = $(if $(filter CC AS,$(1)),$(eval COMPILES += x))
progress_text = '  building: file $(words $(COMPILES))$(COMPILES_TOTAL:%= of %)'
is_logged = $(and $(filter CC AS,$(1)),$(filter 1 %200 %400 %600 %800 %000,$(words $(COMPILES))))

# The cursor stays at the start of the line, so a warning overwrites it. A step erases it at its end.
progress = $(count_compile)if [ -t 1 ]; then \
	printf '%s\r' $(progress_text); trap 'printf "%30s\r" ""' EXIT; \
	$(if $(is_logged),else echo $(progress_text);) fi;
