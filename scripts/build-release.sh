#!/bin/sh
# Build an earlier release from git, for tests that run it beside this tree.
set -eu

usage() {
	cat <<'TXT'
usage: build-release.sh [-h] COMMIT FOLDER

Unpacks COMMIT into FOLDER, unless that exists, and builds it in FOLDER/build.
TXT
}

case ${1:-} in -h | --help) usage; exit 0 ;; esac
[ $# -eq 2 ] || { usage >&2; exit 2; }
commit=$1 folder=$2

git() { command git -c safe.directory='*' -C "$(dirname "$0")/.." "$@"; }

if [ ! -d "$folder" ]; then
	git rev-parse -q --verify "$commit^{commit}" >/dev/null || {
		echo "build-release: this clone lacks the commit $commit; run: git fetch --unshallow" >&2
		exit 1
	}
	rm -rf "$folder.new"
	mkdir -p "$folder.new"
	git archive "$commit" | tar -x -C "$folder.new"
	mv "$folder.new" "$folder"
fi
${MAKE:-make} -s -C "$folder" O=build SAN= all
