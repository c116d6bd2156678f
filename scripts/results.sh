#!/bin/sh
# Keep the results of long checks under their commit, so that a run can go on after a break.
set -eu

usage() {
	cat <<'TXT'
usage: results.sh [-h] key | add KEY passed|failed NAME | show KEY <NAMES

  key    print the key for the results of this tree: its commit. Prints "none" if the
         tree has changes, or if a variable changes what the checks do.
  add    keep the result of the check NAME, unless the tree has changed since KEY
  show   print each name after "passed", "failed" or "not-run". A failure stays, whatever
         is added later.

The results are in the folder check-results of git's own folder.
TXT
}

cd "$(dirname "$0")/.."

commit() {
	changes=$(git status --porcelain 2>/dev/null) || return 0
	[ -n "$changes" ] || git rev-parse HEAD
}

# The variables that size the outside checks: each has a number as its default.
sizes() {
	grep -rhoE '[A-Z_]{2,}( \?= |:-|\),)[0-9]' tests/real | grep -oE '^[A-Z_]+' | sort -u
}

key() {
	for name in T SAN TASK $(sizes); do
		[ -n "$(printenv "$name")" ] || continue
		echo "results: $name is set, so no result is used or kept" >&2
		echo none
		return
	done
	if ! commit | grep .; then
		echo 'results: the tree is not that of a commit, so no result is used or kept' >&2
		echo none
	fi
}

file_of() { echo "$(git rev-parse --git-dir 2>/dev/null)/check-results/$1"; }

add() {
	[ "$1" != none ] || return 0
	if [ "$(commit)" != "$1" ]; then
		echo "results: the tree has changed, so the result of '$3' is not kept" >&2
		return
	fi
	file=$(file_of "$1")
	mkdir -p "${file%/*}"
	printf '%s %s\n' "$2" "$3" >>"$file"
}

show() {
	file=$(file_of "$1") awk '
		BEGIN { while ((getline line <ENVIRON["file"]) > 0) kept[line] = 1 }
		("failed " $0) in kept { print "failed", $0; next }
		("passed " $0) in kept { print "passed", $0; next }
		{ print "not-run", $0 }'
}

case ${1:-}:$# in
key:1 | add:4 | show:2) "$@" ;;
-h:1) usage ;;
*) usage >&2; exit 2 ;;
esac
