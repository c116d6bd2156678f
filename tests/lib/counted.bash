# For stories that count instructions. tests/integration/libcell/instructions.bats says why they do.

# skip_unless_release_build: valgrind is there, and the build has the flags of an installed one
skip_unless_release_build() {
	command -v valgrind >/dev/null || skip "NOTHING IS COUNTED: valgrind is not installed"
	# The first word is the compiler; the rest are the flags of this build.
	! grep -qE '^clang|-fsanitize=|--coverage|-O0' "$CELL_BUILD/flags" ||
		skip "NOTHING IS COUNTED: this build is not the one that is installed"
}

# skip_unless_countable: the same, and on the processor for which the bounds were measured
skip_unless_countable() {
	skip_unless_release_build
	[ "$(uname -m)" = x86_64 ] || skip "NOTHING IS COUNTED: the bounds are those of x86-64"
}
