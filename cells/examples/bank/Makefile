# cell build calls this with CC=cellc. Cell is that of the `cell` in $PATH.

O := build
CFLAGS ?= -O2 -g
WARNINGS := -Wall -Wextra

CELL_BIN := $(patsubst %/,%,$(dir $(realpath $(shell command -v cell))))
ifeq ($(CELL_BIN),)
$(error $$PATH knows no `cell`: add the folder where it is)
endif
CELL := $(abspath $(CELL_BIN)/..)
CELL_CFLAGS := $(addprefix -I,$(wildcard $(CELL)/include $(CELL)/include/cell/proto $(CELL)/gen))
CELL_LIBS := $(CELL)/lib/libcell.a -lev \
	$(shell pkg-config --libs libprotobuf-c libsodium) -lm -lpthread
COMPILE = $(CC) -std=gnu2x $(WARNINGS) $(CFLAGS) $(CELL_CFLAGS)

.PHONY: all test clean fraud-runs bank-runs
all: $(O)/bank $(O)/client

$(O)/%.o: %.c
	@mkdir -p $(O)
	$(COMPILE) -MMD -MP -c -o $@ $<
-include $(wildcard $(O)/*.d)

$(O)/bank $(O)/fraud: $(O)/%: $(O)/%.o
	$(CC) $(LDFLAGS) -o $@ $^ $(CELL)/lib/libcell-main.a $(CELL_LIBS)
$(O)/client: $(O)/client.o
	$(CC) $(LDFLAGS) -o $@ $^ $(CELL_LIBS)

# Callers are made of what the running cell says of itself. One of an older build is replaced.
fraud-runs bank-runs: %-runs: $(O)/%
	@cell -q run ./$*.cell
$(O)/bank.o: $(O)/fraud | fraud-runs
$(O)/client.o: $(O)/bank | bank-runs

test: all
	sh tests/deposits.sh
clean:
	rm -rf $(O)
