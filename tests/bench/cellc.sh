#!/usr/bin/env bash
# What cellc costs beside the compiler that it stands in front of.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/cellc.sh [-h] [-C] [-s FILES] [-n ROUNDS] [-c COMPILER] [FILE.c...]

Compiles with the compiler alone and with cellc, in interleaved rounds. Prints the medians of
user+sys and of wall time in ms, and the targets.

The first table has each FILE.c (default: two from this tree) at -O0 and -O2.
  env          near the floor: env(1) only starts the compiler
  first        the cache is empty, so cellc asks the compiler for its header folders
  cold         cellc knows the compiler, but not this file
  warm         nothing has changed since the last run
Whole runs vary by more than 1 %. So the row "added" times only what precedes the compiler,
in ten times as many rounds: an invalid -std makes the compiler exit at once.

The second has a copy of the first file with two attributes of the cell validate, on a node of
its own. The compiler alone compiles the same copy and ignores the attributes.
  cached       nothing has changed since the last run
  offline      the same, without asking the node
  edited       a function has one more line; .cell has the answers
  live         .cell is empty, so the macro cell is asked for everything
  declared     the file has a new declaration, so libclang parses it; .cell has the answers
  new          a new declaration, and .cell is empty
The cells' own time shows in wall time, not in user+sys.

-C prints another table instead: user+sys with cellc's caches on and off, with and without
ccache, for the first file and its copy at -O0.

-s prints another table instead: the cost of a file in a project of FILES small files, and in
one of a tenth as many. -s 1000 takes about a minute.
TXT
}

rounds=11 compiler=gcc caches='' scale=''
while getopts hCs:n:c: option; do
	case $option in
	h) usage; exit 0 ;;
	C) caches=yes ;;
	s) scale=$OPTARG ;;
	n) rounds=$OPTARG ;;
	c) compiler=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
top=$(cd "$(dirname "$0")/../.." && pwd)
cd "$top"
O=$(realpath "${O:-build}")
[ $# -gt 0 ] || set -- core/runtime/machine/guess.c core/compiler/cellc/source/scan.c
PATH=$O/bin:$PATH
for program in cellc cellcore cell; do
	[ -x "$O/bin/$program" ] || { echo "cellc.sh: no $O/bin/$program: build it first" >&2; exit 1; }
done

dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
core=
cleanup() {
	if [ -n "$core" ]; then
		kill "$core" 2>/dev/null || true
		wait "$core" || true
	fi
	rm -rf "$dir"
}
trap cleanup EXIT
trap 'exit 1' INT TERM HUP
export CELLC_CC=$compiler CELLC_FLAGS=
export XDG_CACHE_HOME=$dir/cache
# An include of its own folder must be found from a copy, too.
flags=(-std=gnu2x -D_GNU_SOURCE "-I$top/core/include" "-I$O/gen" -g -c
	-o "$dir/o.o")

# sample NAME COMMAND...: one line "user+sys wall" in ms into NAME's file
sample() {
	local into=$dir/$1.ms
	shift
	TIMEFORMAT='%3U %3S %3R'
	{ time "$@" 2>"$dir/err"; } 2>"$dir/time" || { cat "$dir/err" >&2; exit 1; }
	awk '{ printf "%.0f %.0f\n", ($1 + $2) * 1000, $3 * 1000 }' "$dir/time" >>"$into"
}

# figure NAME COLUMN: the median of user+sys (1) or wall time (2)
figure() {
	sort -n -k"$2,$2" "$dir/$1.ms" | awk -v c="$2" '{ v[NR] = $c }
		END { printf "%.3f", (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'
}

# refusal NAME COMMAND...: like sample, in steps of 1 us, for a command that the compiler refuses
refusal() {
	local into=$dir/$1.ms start end
	shift
	start=${EPOCHREALTIME//[!0-9]/}
	"$@" -std=none 2>/dev/null || true
	end=${EPOCHREALTIME//[!0-9]/}
	printf '0 %d.%03d\n' $(((end - start) / 1000)) $(((end - start) % 1000)) >>"$into"
}

printf 'machine: %s CPUs, load %s; %s rounds, medians\n\n' "$(nproc)" \
	"$(cut -d' ' -f1-3 /proc/loadavg)" "$rounds"

# ---- without attributes ----

# plain_round MEASURE PREFIX ARGUMENT...: one sample of each way, named PREFIX and the way
plain_round() {
	local measure=$1 prefix=$2
	shift 2
	rm -rf "$dir/first"
	rm -f "$XDG_CACHE_HOME"/cell/cellc/seen/*/*
	"$measure" "${prefix}alone" "$compiler" "$@"
	"$measure" "${prefix}cold" cellc "$@"
	"$measure" "${prefix}warm" cellc "$@"
	"$measure" "${prefix}env" env "$compiler" "$@"
	XDG_CACHE_HOME=$dir/first "$measure" "${prefix}first" cellc "$@"
}

# plain_row LABEL PREFIX COLUMN: what each way adds, in ms and in % of a whole run
plain_row() {
	local way whole
	whole=$(figure alone "$3")
	printf '%-24s %7.1f' "$1" "$whole"
	for way in env first cold warm; do
		awk -v whole="$whole" -v a="$(figure "$2alone" "$3")" -v b="$(figure "$2$way" "$3")" \
			'BEGIN { printf " %+7.1f %+6.1f %%", b - a, 100 * (b - a) / whole }'
	done
	printf '\n'
}

plain_table() {
	printf '%-24s %7s %16s %16s %16s %16s\n' "$compiler, ms" alone env first cold warm
	for file; do
		for level in -O0 -O2; do
			rm -f "$dir"/*.ms
			cellc "${flags[@]}" "$level" "$file"
			for ((i = 0; i < rounds; i++)); do
				plain_round sample '' "${flags[@]}" "$level" "$file"
			done
			for ((i = 0; i < 10 * rounds; i++)); do
				plain_round refusal short- "${flags[@]}" "$level" "$file"
			done
			plain_row "${file##*/} $level user+sys" '' 1
			plain_row "${file##*/} $level wall" '' 2
			plain_row "${file##*/} $level added" short- 2
		done
	done
	printf '%-66s %16s %16s\n' target '<= 5 %' '<= 1 %'
}
[ -n "$caches$scale" ] || plain_table "$@"

# ---- with attributes ----

export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
chmod 755 "$dir"
mkdir -m 700 "$CELL_RUNDIR"
printf '[node]\nname = bench%d\n' "$$" >"$CELL_RUNDIR/node.conf"
cellcore --rundir "$CELL_RUNDIR" --statedir "$CELL_STATEDIR" >"$dir/log" 2>&1 &
core=$!
until cell ps >/dev/null 2>&1; do
	kill -0 "$core" 2>/dev/null || { cat "$dir/log" >&2; exit 1; }
done
for name in macro validate; do
	cell -q run "$O/cells/$name/$name.cell"
done

if [ -n "$scale" ]; then
	"$top/tests/bench/cellc_scale.py" "$scale" "$dir"
	exit 0
fi

mkdir -p "$dir/project/.cell"
cd "$dir/project"
# ours LINES NAME: the file behind two attributes, a function of LINES lines and the variable NAME
ours() {
	cat <<-'C'
		#include <cell/cell.h>
		struct bench_order {
			[[validate::range(1, 100)]] long amount;
			[[validate::email]] const char *receipt_to;
		};
	C
	printf 'long %s;\nvoid bench_edit(void)\n{\n' "$2"
	seq -f "	$2 += %g;" "$1"
	printf '}\n# 1 "%s"\n' "$source"
	cat "$source"
}
source=$top/$1
[ -e "$source" ] || source=$1
flags+=(-Wno-attributes -iquote "$(dirname "$source")")
ours 1 bench_sum >ours.c

# cache_sample STATE WAY FILE: one sample. cellc has no cache without a home folder.
cache_sample() {
	local before=(env CCACHE_DIR="$dir/ccache")
	[ "$1" = on ] || before=(env -u HOME -u XDG_CACHE_HOME CCACHE_DIR="$dir/ccache")
	case $2 in
	unchanged) before+=(cellc) ;;
	ccache-behind) before+=(CELLC_CC="ccache $compiler" cellc) ;;
	ccache-in-front) before+=(ccache cellc) ;;
	edited)
		before+=(cellc)
		{ echo "/* $1 $i */"; cat "$3"; } >"edited-$3"
		# cellc does not cache a file that is newer than 50 ms.
		sleep 0.1
		set -- "$1" "$2" "$3" "edited-$3"
		;;
	esac
	sample "$1-$2-$3" "${before[@]}" "${flags[@]}" "${4:-$3}"
}

cache_table() {
	local ways=(unchanged ccache-behind ccache-in-front edited) files=(plain.c ours.c)
	cp "$source" plain.c
	# ccache does not cache a file from the current second.
	sleep 1
	# Two more rounds fill the caches, and are not counted.
	for ((i = -2; i < rounds; i++)); do
		[ "$i" -ne 0 ] || rm -f "$dir"/*.ms
		for file in "${files[@]}"; do
			sample "alone-$file" "$compiler" "${flags[@]}" "$file"
			for way in "${ways[@]}"; do
				cache_sample on "$way" "$file"
				cache_sample off "$way" "$file"
			done
		done
	done
	printf '%-24s %10s %10s %10s %10s\n' '' plain '' attributes '' 'user+sys, ms' on off on off
	printf '%-24s %10.1f %21.1f\n' "$compiler alone" "$(figure alone-plain.c 1)" "$(figure alone-ours.c 1)"
	for way in "${ways[@]}"; do
		printf '%-24s' "$way"
		for file in "${files[@]}"; do
			printf ' %10.1f %10.1f' "$(figure "on-$way-$file" 1)" "$(figure "off-$way-$file" 1)"
		done
		printf '\n'
	done
}
if [ -n "$caches" ]; then
	cache_table
	exit 0
fi

ways=(cached offline edited live declared new)
rm -f "$dir"/*.ms
offline() { cellc --offline "$@"; }
for ((i = 0; i < rounds; i++)); do
	# The first one may provision or lock; the second one finds that done.
	cellc "${flags[@]}" ours.c
	cellc "${flags[@]}" ours.c
	# Make sure that a cache hit is measured.
	cellc --cellc-verbose "${flags[@]}" ours.c 2>&1 | grep -q 'found in the cache$'
	sample alone "$compiler" "${flags[@]}" ours.c
	sample cached cellc "${flags[@]}" ours.c
	offline "${flags[@]}" ours.c
	sample offline offline "${flags[@]}" ours.c
	ours 1 "bench_sum_$i" >ours.c
	sample declared cellc "${flags[@]}" ours.c
	ours 2 "bench_sum_$i" >ours.c
	sample edited cellc "${flags[@]}" ours.c
	rm -rf .cell/*
	sample live cellc "${flags[@]}" ours.c
	ours 1 "bench_total_$i" >ours.c
	rm -rf .cell/*
	sample new cellc "${flags[@]}" ours.c
	grep -q '^use ours.c ' .cell/validate.schema.lock
done

printf '\n%-34s %10s %10s %10s %10s %10s %10s %10s\n' "$compiler, two attributes, ms" alone "${ways[@]}"
for column in 1 2; do
	printf '%-34s %10.1f' "${source##*/} $([ $column = 1 ] && echo user+sys || echo wall)" \
		"$(figure alone $column)"
	for way in "${ways[@]}"; do
		printf ' %+10.1f' "$(awk "BEGIN { print $(figure "$way" $column) - $(figure alone $column) }")"
	done
	printf '\n'
done
printf '%-45s' target
printf ' %10s' '<= 40' '<= 40' '<= 40' '<= 60' '<= 40' '<= 60'
printf '\n'
