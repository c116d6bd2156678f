# Helpers for bats files that compile programs:
#
#	load "$CELL_TOP/tests/lib/compile"
#	setup() { compile_setup; }
#	cellc $flags -o bank bank.c $main $libs
#
# Optimizing doubles the time of a compile, and copying libcell's debug data doubles that of a
# link. So $flags and $libs do neither. A test of warnings or of a debugger adds what it needs.

# has_sanitizer: whether this build has one
has_sanitizer() { [[ $(<"$CELL_BUILD/flags") == *-fsanitize=* ]]; }

# skip_if_sanitized: for setup or a test. In setup_file, bats 1.8 takes a skip for a failure.
skip_if_sanitized() { ! has_sanitizer || skip "what users build has no sanitizer"; }

# compile_setup: set $flags, $libs, and $main for a program without a main of its own. Skips the
# test under a sanitizer. In setup_file, say `local flags` first: bats has a variable of that name.
# shellcheck disable=SC2034 # the tests use them
compile_setup() {
	skip_if_sanitized
	flags="-std=gnu2x -Wall -Wextra -Werror -I$CELL_BUILD/include -I$CELL_BUILD/gen"
	main=$CELL_BUILD/lib/libcell-main.a
	libs="-Wl,--strip-debug $CELL_BUILD/lib/libcell.a -lev"
	libs+=" $(pkg-config --libs libprotobuf-c libsodium inih) -lm -lpthread"
}

# compile_by_make: the same two savings for the Makefiles of `cell new` and of the examples
compile_by_make() { export CFLAGS=-O0 LDFLAGS=-Wl,--strip-debug; }

# compile_once SOURCE: its program, in the current project. The first test of a file builds it,
# and the others take a copy. The copy creates its tables when it first uses them.
compile_once() {
	local name=${1##*/}
	name=${name%.c}
	if [ -e "$BATS_FILE_TMPDIR/$name" ]; then
		cp "$BATS_FILE_TMPDIR/$name" .
	else
		cp "$1" .
		# shellcheck disable=SC2086 # lists of words
		cellc $flags -o "$name" "$name.c" $libs
		cp "$name" "$BATS_FILE_TMPDIR"
	fi
}
