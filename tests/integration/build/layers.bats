#!/usr/bin/env bats
# scripts/check-layers.sh, on a copy of core with a few small objects.

bats_require_minimum_version 1.5.0

# object FILE TEXT: a new source, and its object
object() {
	mkdir -p "${1%/*}" "b/obj/${1%/*}"
	echo "$2" >"$1"
	cc -c -o "b/obj/${1%.c}.o" "$1"
}

calls() { object "$1" "void $2(void); void caller(void) { $2(); }"; }

@test "a layer uses only those before it, none uses the kernel, and none a newer glibc" {
	cd "$CELL_TOP"
	cp -R --parents core scripts cells/greeter "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR"
	object core/tables/part/table.c 'void of_tables(void) {}'
	object core/kernel/part/kernel.c 'void of_kernel(void) {}'
	calls core/commands/part/right.c of_tables
	calls core/runtime/part/wrong.c of_tables
	calls core/kernel/part/wrong.c of_tables
	calls cells/greeter/wrong.c of_kernel
	calls cells/greeter/new.c arc4random
	object cells/greeter/old.c 'double hypot(double, double); double f(double x) { return hypot(x, x); }'
	echo '#include "../../core/runtime/libcell-json/schema_index.h"' >cells/greeter/private.c
	mkdir core/stray
	O=b run -1 sh scripts/check-layers.sh -c
	diff - <(grep -E '^(core|cells)/' <<<"$output") <<-'END'
		cells/greeter/private.c: includes "../../core/runtime/libcell-json/schema_index.h", which cells/greeter may not use
		core/stray/: is not a layer of core
		cells/greeter/wrong.c: uses of_kernel (that is in the layer kernel)
		core/kernel/part/wrong.c: uses of_tables (that is in the layer tables)
		core/runtime/part/wrong.c: uses of_tables (that is in the layer tables)
		cells/greeter/new.c: uses arc4random (glibc 2.34 lacks it)
	END
}
