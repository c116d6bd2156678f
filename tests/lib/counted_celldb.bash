# A node whose celldb runs under callgrind. Each call of Tables.Count ends a part of the count,
# which goes to $dir/out/celldb.N.

load "$CELL_TOP/tests/lib/until"

# counted_setup: makes $dir, with the programs celldb and celldb.sh; the second one counts
counted_setup() {
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-counted.XXXXXX")
	export CELL_WAKE=sleep CELL_RUNDIR=$dir/run
	# If we are root, celldb runs as another user, who may not reach the tree.
	chmod 755 "$dir"
	cp "$CELL_BUILD/cells/celldb/celldb" "$dir"
	mkdir -m 700 "$dir/run"
	mkdir -m 777 "$dir/out"
	cat >"$dir/celldb.sh" <<-TXT
		#!/bin/sh
		cd "\$CELL_STATEDIR" || exit 1
		# Valgrind has no terabyte of addresses to give.
		export CELL_WAKE=sleep CELL_CELLDB_MAX=256M
		exec valgrind --tool=callgrind --callgrind-out-file=$dir/out/celldb \\
			--dump-before=serve_count "$dir/celldb" 2>log
	TXT
	chmod +x "$dir/celldb.sh"
	printf '[node]\nname = counted%d\ncells = %s\n' "$$" "$dir" >"$dir/run/node.conf"
}

# counted_start CELLDB: start the node, with that program as its celldb
counted_start() {
	printf '[cell]\nname = celldb\nexec = %s\nready-timeout = 1m\n[macros]\nnamespace = db\n' \
		"$1" >"$dir/celldb.cell"
	cellcore --no-sandbox --rundir "$CELL_RUNDIR" --statedir "$dir/state" >"$dir/log" 2>&1 3>&- &
	core=$!
	until_so 30 cell ps >/dev/null 2>&1 || { cat "$dir/log"; return 1; }
}

counted_stop() {
	[ -z "${core:-}" ] || { kill "$core" && wait "$core"; } || true
	core=
}

counted_teardown() {
	counted_stop
	[ -z "${dir:-}" ] || rm -rf "$dir"
}
