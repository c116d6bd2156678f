#!/bin/sh
# Show that the Raft simulator finds planted faults.
set -eu

usage() {
	cat <<'TXT'
usage: mutate.sh [-h] [NAME...]

Plants each fault of tests/raft/mutants.txt, or the named ones, in a copy of the
Raft core, and runs the simulator on it for up to SIM_SEEDS seeds (2000). Prints
the seed and the invariant that found it. Exits 1 if a fault was not found.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/../.."
O=${O:-build}
core=cells/consensus/raft
list=tests/raft/mutants.txt
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT

for name; do
	grep -q "^$name " "$list" || { echo "$list has no fault '$name'" >&2; exit 2; }
done
make -s O="$O" "$O/tests/sim/raft_test" >/dev/null

# find_fault FILE SCRIPT: the mutant takes the place of FILE's object in the archive
find_fault() {
	sed "$2" "$core/$1" >"$temp/mutant.c" || return 1
	! cmp -s "$core/$1" "$temp/mutant.c" || { echo "DOES NOT APPLY to $1"; return 1; }
	${CC:-gcc} -std=gnu2x -O1 -w -D_GNU_SOURCE -I"$core" -Icore/include -I"$O/gen" \
		-o "$temp/sim" "$temp/mutant.c" "$O/obj/tests/sim/raft_test.o" "$O/lib/libtestlib.a" \
		"$O/lib/cells/consensus.a" "$O/lib/libcellproto.a" "$O/lib/libcell.a" \
		-lev -lprotobuf-c -lsodium -linih -lm || return 1
	SIM_SEEDS=${SIM_SEEDS:-2000} "$temp/sim" 2>&1 | grep ': violated: ' || { echo "NOT FOUND"; return 1; }
}

status=0
while read -r name file script; do
	case $name in '' | '#'*) continue ;; esac
	case " ${*:-$name} " in *" $name "*) ;; *) continue ;; esac
	printf '%-26s' "$name"
	find_fault "$file" "$script" || status=1
done <"$list"
exit "$status"
