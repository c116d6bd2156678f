#!/usr/bin/env bats
# A backlog of $MESSAGES messages of $BYTES bytes each is not in memory: make check-stream-backlog.

load "$CELL_TOP/tests/integration/stream/stream"

setup() {
	compile_setup
	node_start
	cell -q run stream
}
teardown() { node_stop; }

peak_mib() { awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$(node_pids stream)/status"; }

@test "stream stays under 64 MiB while a backlog grows, and while it is delivered" {
	local n=${MESSAGES:-10000000} pad
	pad=$(printf "%$((${BYTES:-1024} - 40))s")
	project_enter "$dir/drain" drain
	printf '%s\n' '[cell]' 'exec = drain' '[uses]' 'stream = app macro' >drain.cell
	cat >drain.c <<-'E'
		#include <cell/cell.h>
		[[cell::service("drain")]];
		struct [[cell::message, stream::topic("big", key = customer)]] big {
			uint64_t customer;
			const char *pad;
		};
		/* The first key fails for ever, so its messages must not pile up in memory. */
		[[stream::subscribe("big", parallel = 16, retries = 1000000)]]
		static int take(struct cell_call *, const struct big *in)
		{
			return in->customer ? 0 : CELL_UNAVAILABLE;
		}
	E
	compile drain
	cell -q run drain.cell
	cell -q disable drain
	awk -v n="$n" -v pad="$pad" 'BEGIN {
		for (i = 0; i < n; i++) printf "{\"customer\": %d, \"pad\": \"%s\"}\n", i % 10, pad
	}' | cell stream publish big
	[ "$(lag .lag)" = "$n" ]
	echo "# stored: $(peak_mib) MiB at most, after $SECONDS s" >&3
	cell -q enable drain
	until_so 3000 prints $((n - (n + 9) / 10)) lag .delivered
	echo "# delivered: $(peak_mib) MiB at most, after $SECONDS s" >&3
	[ "$(peak_mib)" -lt 64 ]
}
