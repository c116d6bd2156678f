#!/bin/sh
# Show that invariants find planted faults.
set -eu

usage() {
	cat <<'TXT'
usage: mutate.sh [-h] [NAME...]

Plants each fault of tests/mutants/*.txt, or the named ones, in a copy of its file,
and runs a test on it. A simulation runs for up to SIM_SEEDS seeds (2000). Prints
the invariant that found the fault. Exits 1 if none did. A NAME may also be that of
a list, such as "invariants".

In a list, "> FOLDER TEST" says where the next files are, and which test runs.
A fault is a line "NAME FILE SED-SCRIPT".
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/../.."
O=${O:-build}
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT

for name; do
	[ -e "tests/mutants/$name.txt" ] || grep -q "^$name " tests/mutants/*.txt ||
		{ echo "tests/mutants has no fault '$name'" >&2; exit 2; }
done
sed -n "s,^> .* ,$O/tests/,p" tests/mutants/*.txt | xargs make -s O="$O" >/dev/null

# find_fault FILE SCRIPT: the mutant takes the place of FILE's object in its archive
find_fault() {
	archive='' corpus=''
	case $folder in cells/*) archive=$O/lib/$(echo "$folder" | cut -d/ -f1,2).a ;; esac
	case $test in fuzz/*) corpus=tests/fuzz/corpus/${test#fuzz/} ;; esac
	sed "$2" "$folder/$1" >"$temp/$1" || return 1
	! cmp -s "$folder/$1" "$temp/$1" || { echo "DOES NOT APPLY to $1"; return 1; }
	# shellcheck disable=SC2046 # pkg-config prints several words
	${CC:-gcc} -std=gnu2x -O1 -w -D_GNU_SOURCE -I"$folder" -Icore/include -I"$O/gen" \
		-fmacro-prefix-map="$temp=$folder" -s -o "$temp/test" "$temp/$1" "$O/obj/tests/$test.o" \
		${corpus:+"$O/obj/tests/lib/replay.o"} -Wl,--start-group "$O/lib/libtestlib.a" \
		${archive:+"$archive"} "$O/lib/libtable-server.a" "$O/lib/libcellstore.a" \
		"$O/lib/libcellproto.a" "$O/lib/libcell.a" -Wl,--end-group \
		$(pkg-config --libs check) -llmdb -lev -lprotobuf-c -lsodium -linih -lm || return 1
	SIM_SEEDS=${SIM_SEEDS:-2000} "$temp/test" ${corpus:+"$corpus"} >"$temp/log" 2>&1 </dev/null &
	wait $! 2>/dev/null || true
	grep -m1 -oE "$found" "$temp/log" || { echo "NOT FOUND"; return 1; }
}

status=0
for list in invariants raft; do
	found='at=(cells|core)/.* condition=.*'
	[ "$list" = invariants ] || found="$found|.*: violated: .*"
	while read -r name file script; do
		case $name in
		'' | '#'*) continue ;;
		'>') folder=$file test=$script; continue ;;
		esac
		case " ${*:-$name} " in *" $name "* | *" $list "*) ;; *) continue ;; esac
		printf '%-26s' "$name"
		find_fault "$file" "$script" || status=1
	done <"tests/mutants/$list.txt"
done
exit "$status"
