#!/bin/sh
# Show that the long story finds planted faults.
set -eu

usage() {
	cat <<'TXT'
usage: mutate.sh [-h] [NAME...]

Plants each fault of tests/integration/site/mutants.txt, or the named ones, in a
copy of the built tree, and runs a step of the long story up to three times.
Prints the check that found it, and with VERBOSE=1 the story's output.
Exits 1 if a fault was not found.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/../../.."
O=${O:-build}
list=tests/integration/site/mutants.txt
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
trap 'exit 130' INT TERM
chmod 755 "$temp"

for name; do
	grep -q "^$name " "$list" || { echo "$list has no fault '$name'" >&2; exit 2; }
done

case $O in /* | ..*) echo "O=$O: the build folder must be in the tree" >&2; exit 2 ;; esac

# plant TARGET SOURCE SCRIPT: in a new copy of the tree. Files keep their times, so little is built.
plant() {
	rm -rf "$temp/tree"
	mkdir "$temp/tree"
	for entry in *; do
		case $entry in build* | "$O") ;; *) cp -a "$entry" "$temp/tree" ;; esac
	done
	tar -c --format=posix --exclude="$O/failed" --exclude="$O/real" --exclude="$O/released" "$O" |
		tar -x -C "$temp/tree"
	sed "$3" "$2" >"$temp/tree/$2" || return 1
	! cmp -s "$2" "$temp/tree/$2" || { echo "DOES NOT APPLY to $2"; return 1; }
	make -s -C "$temp/tree" O="$O" DEV= "$O/$1" >"$temp/log" 2>&1 || { cat "$temp/log"; return 1; }
}

# find_fault STEP CHECK: bats names the functions in which the story has failed
find_fault() {
	if env -C "$temp/tree" O="$O" KINDS="$1" STEPS=3 BATS_TEST_TIMEOUT=1100 \
		sh tests/run.sh tests/real/site.bats >"$temp/log" 2>&1; then
		echo 'NOT FOUND'
		return 1
	fi
	grep -q "from function .$2' " "$temp/log" || { echo 'FAILS ELSEWHERE'; cat "$temp/log"; return 1; }
	echo "$2 fails; steps begun: $(grep -c '^# step [0-9]' "$temp/log")"
	[ -z "${VERBOSE:-}" ] || cat "$temp/log"
}

status=0
while read -r name step check target source script; do
	case $name in '' | '#'*) continue ;; esac
	case " ${*:-$name} " in *" $name "*) ;; *) continue ;; esac
	printf '%-18s' "$name"
	{ plant "$target" "$source" "$script" && find_fault "$step" "$check"; } </dev/null || status=1
done <"$list"
exit "$status"
