#!/usr/bin/env bats
# How many instructions cellc itself takes, in user space, for what it does most: a file without
# attributes, and one whose expansion it remembers. The compiler is not counted.
#
#                                  measured (gcc 12, x86-64 with AVX2)
#   no attributes, known            365,000
#   no attributes, new              874,000
#   remembered, nobody asked      1,550,000
#   remembered, macro cell asked  1,770,000
#   a function was edited        11,290,000
#   1,000 files more in the lock  9,900,000
#
# Of the first, 260,000 are the dynamic linker's; of the remembered half is the hash of 100 kB of
# preprocessed text.
#
# Bounds are at most 15 % above. Who makes it cheaper lowers them, and the table.

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/node"

setup() {
	skip_unless_countable
	grep -qw avx2 /proc/cpuinfo ||
		skip "NOTHING IS COUNTED: the bounds are those of the hash with AVX2"
	export CELL_WAKE=sleep
	node_start
	# How long $PATH is shall not count. cellc remembers nothing of a compiler that is a script.
	CELLC_CC=/usr/bin/gcc
	export CELLC_CC XDG_CACHE_HOME=$dir/cache
	mkdir -p "$dir/project/.cell"
	cd "$dir/project" || return
}

teardown() {
	node_stop
}

# total FILE: the instructions that callgrind counted
total() {
	sed -n 's/^\(totals\|summary\): //p' "$1" | head -n 1
}

# with_own_variables COMMAND...: the dynamic linker takes 500 instructions for each variable
with_own_variables() (
	# shellcheck disable=SC2046 # names
	export -n $(compgen -e | grep -vE '^(CELL|XDG_|LC_|(PATH|HOME|PWD|TMPDIR)$)')
	exec "$@"
)

# count WORDS...: sets $count to what cellc executed before it became the compiler, or ended
count() {
	rm -f callgrind.*
	with_own_variables valgrind --tool=callgrind --callgrind-out-file=callgrind.out --dump-before=process_exec \
		"$(command -v cellc)" "$@" >log 2>&1 || { cat log; return 1; }
	# The part up to the exec is numbered.
	[ ! -e callgrind.out.1 ] || mv callgrind.out.1 callgrind.out
	count=$(total callgrind.out)
	[ "$count" -gt 0 ]
}

# takes MOST WORDS...: the best of three, as on a busy machine an answer is waited for once more
takes() {
	local most=$1
	shift
	for _ in 1 2 3; do
		count "$@" || return 1
		echo "instructions of cellc $*: $count (at most $most)"
		# So few would mean that it did nothing.
		[ "$count" -gt 50000 ]
		[ "$count" -gt "$most" ] || return 0
	done
	return 1
}

@test "a file that is known to have no attributes takes no more than it did" {
	printf '#include <stdio.h>\nint main(void) { return puts("hi") < 0; }\n' >plain.c
	# What has just been written is not relied on yet.
	touch -d '1 minute ago' plain.c
	until cellc --cellc-verbose -c plain.c 2>&1 | grep -q 'no cell attributes (cached)'; do :; done
	takes 410000 -c plain.c
}

# traced CALLS WORDS...: the file trace gets these system calls of cellc and its children
traced() {
	strace -o /dev/null true || skip "NOTHING IS COUNTED: strace is not permitted here"
	strace -f -qq -z -e trace="$1" -o trace cellc "${@:2}"
}

@test "a new file without attributes is compiled without preprocessing it first" {
	printf '#include <stdio.h>\nint main(void) { return puts("hi") < 0; }\n' >plain.c
	# This asks the compiler for its folders.
	cellc -c plain.c
	traced execve -DNEW -c plain.c
	[ "$(grep -c 'execve("[^"]*/cc1"' trace)" -eq 1 ]
	# Another macro makes it a new command.
	count -DOTHER -c plain.c
	echo "instructions: $count"
	[ "$count" -lt 1000000 ]
}

# alpha: run a provider of that namespace
alpha() {
	cat >"$dir/alpha.cell" <<-TXT
		[cell]
		exec = $(command -v macro_provider) alpha
		[sandbox]
		state = no
		[macros]
		namespace = alpha
	TXT
	cell -q run "$dir/alpha.cell"
}

@test "a file whose expansion is remembered takes no more than it did" {
	alpha
	printf '#include <stdio.h>\nstruct [[alpha::add]] account { int id; };\n' >x.c
	cellc -c x.c
	cellc --offline -c x.c
	cellc --offline --cellc-verbose -c x.c 2>&1 | grep -q 'found in the cache$'
	cellc --cellc-verbose -c x.c 2>&1 | grep -q 'found in the cache$'
	takes 1760000 --offline -c x.c
	takes 1920000 -c x.c
}

@test "after an edit of a function, libclang is not loaded" {
	alpha
	# edit LINES: a source whose function has that many lines
	edit() {
		printf '#include <stdio.h>\nint f(int n)\n{\n'
		seq -f 'n += %g;' "$1"
		printf 'return n;\n}\nstruct [[alpha::add]] account { int id; };\n'
	}
	edit 1 >x.c
	traced openat -g -c x.c
	grep -q libclang trace
	edit 20 >x.c
	traced openat -g -c x.c
	[ "$(grep -c libclang trace)" -eq 0 ]
	cellc --fresh -g -c x.c -o parsed.o
	cmp x.o parsed.o
	edit 30 >x.c
	count -g -c x.c
	echo "instructions: $count"
	[ "$count" -lt 12000000 ]
}

@test "a new file takes hardly more in a project of a thousand" {
	alpha
	printf 'struct [[alpha::add]] account { int id; };\n' >x.c
	cellc -c x.c
	# Two projects and one process: loading libclang under valgrind takes seconds.
	for project in few many; do
		mkdir ../$project
		cp -r .cell x.c ../$project
		sed s/account/account_$project/ x.c >../$project/$project.c
	done
	cd ../many
	# Five fields of each are kept. Lines are sorted, as cellc leaves them.
	use=$(grep '^use x.c ' .cell/alpha.schema.lock)
	{
		grep -v '^use' .cell/alpha.schema.lock
		for i in $(seq 1000); do
			printf "kept src/x$i.c struct:account field f%s = 1\n" 1 2 3 4 5
		done | LC_ALL=C sort
		for i in $(seq 1000); do echo "${use/x.c/src/x$i.c}"; done | LC_ALL=C sort
	} >lock
	mkdir src
	touch src/x{1..1000}.c
	mv lock .cell/alpha.schema.lock
	# The lock is read and written in these two functions.
	valgrind --tool=callgrind --callgrind-out-file=callgrind.out --read-inline-info=no \
		--toggle-collect=expand_unit --toggle-collect=unit_cache_store --dump-after=unit_cache_store \
		"$(command -v cellc)" -c ../few/few.c many.c >log 2>&1 || { cat log; false; }
	few=$(total callgrind.out.1)
	count=$(total callgrind.out.2)
	echo "instructions: $few, and with a thousand files $count"
	[ "$(grep -c '^kept' .cell/alpha.schema.lock)" -eq 5000 ]
	[ "$(grep -c '^use' .cell/alpha.schema.lock)" -eq 1001 ]
	[ "$few" -gt 50000 ]
	[ "$count" -gt "$few" ]
	[ $((count - few)) -lt 11400000 ]
}
