# `make check-aarch64` cross-compiles the cells of `make run-mesh`, and tests them under qemu.
# T=word chooses tests.

# These need system calls that qemu-user lacks or changes. They run in a guest, on a real kernel.
GUEST_TESTS := libcell/bell_test libcell/sock_test machine/subprocess_test sandbox/seccomp_test
GUEST_PROGRAMS := $(GUEST_TESTS:%=$(O)/tests/unit/%)
EMULATED_TESTS := $(call chosen,tests/real/aarch64/tutorial.sh tests/real/aarch64/backup.bats \
	tests/real/aarch64/guest.sh \
	$(filter-out $(GUEST_PROGRAMS),$(filter $(O)/tests/unit/%,$(TEST_PROGRAMS))))

check-aarch64: all
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@X86_BUILD=$(abspath $(O)) AARCH64=$(abspath $(O))/aarch64 sh scripts/aarch64.sh $(O)/aarch64 \
		$(MAKE) --no-print-directory O=$(O)/aarch64/build CC=gcc INSTALL_DEPS=no test-emulated

.PHONY: test-emulated
test-emulated: all $(TEST_TOOLS) $(GUEST_PROGRAMS) $(filter $(O)/%,$(EMULATED_TESTS))
	@O=$(O) CELL_SANDBOX=none GUEST_TESTS='$(GUEST_TESTS)' CK_TIMEOUT_MULTIPLIER=10 \
		TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 sh tests/run.sh $(EMULATED_TESTS)
