#!/usr/bin/env bats
# The shared libraries export what the lists in core/symbols say, and our programs use them.

bats_require_minimum_version 1.5.0

# exported LIBRARY: NAME@@VERSION, or NAME@VERSION if the linker does not see it
exported() { nm -Dj --defined-only "$CELL_BUILD/lib/$1.so.0" | grep @ | sort; }

# listed LIST: NAME@VERSION
listed() { awk '/^ [a-z]/ { print $1 }' "$CELL_TOP/core/symbols/$1.symbols" | sort; }

@test "the exports and the lists agree" {
	diff <({ listed libcell | sed 's/@/@@/'; listed libcell-stubs; } | sort) \
		<(exported libcell | grep -v '[^@]@LIBCELL_PRIVATE_')
	diff <(listed libcellstore | sed 's/@/@@/' | sort) <(exported libcellstore)
}

@test "every function of a public header is in a list" {
	cd "$BATS_TEST_TMPDIR"
	grep -ohE '\bcell_[a-z0-9_]+' "$CELL_TOP"/core/include/cell/*.h | sort -u >public
	nm -gj --defined-only "$CELL_BUILD"/lib/libcell{,store}.a | sort -u >defined
	diff <(comm -12 public defined) <({ listed libcell; listed libcellstore; } | sed 's/@.*//' | sort)
}

@test "our programs link the shared library, with three exceptions" {
	cd "$CELL_BUILD"
	static=$(for program in bin/cell* cells/*/*; do
		[ ! -x "$program" ] || [[ $(readelf -d "$program") == *'[libcell.so.0]'* ]] || echo "${program##*/}"
	done | LC_ALL=C sort | paste -sd ' ')
	[ "$static" = "cell cell-sandbox cellc" ]
}

@test "a static program gets the stubs of nucleus only if it asks for them" {
	cd "$BATS_TEST_TMPDIR"
	ld -r -u cell_open -u cell_to -u cell_invoke -o caller.o "$CELL_BUILD/lib/libcell.a"
	nm caller.o >symbols
	grep -q 'T cell_invoke$' symbols
	run -1 grep nucleus_methods symbols
}
