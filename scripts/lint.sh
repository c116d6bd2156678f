#!/bin/sh
# What tools can see: headers, compiler warnings, clang-tidy, clang-format, shellcheck.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD [ANALYZED=COMMIT] lint.sh [-h] [PATH...]

Checks the given files and folders, or the whole tree. Exits 1 if it finds something:
  - every header compiles alone; the public ones also as C11, C23 and C++ with
    -Wall -Wextra -Wpedantic -Werror
  - clang-tidy with .clang-tidy, which includes clang's own warnings
  - clang-format-19 on the C files that scripts/unformatted.txt does not list. Versions
    differ, and Debian 12 and 13 both have this one. Examples and the programs of stories
    are left out, as it misreads their attributes.
  - shellcheck on every script
  - no story has a check left of &&, where bats ignores its failure
Needs a built tree for the generated headers.
ANALYZED names a commit that passed. A source that has not changed since then gets the
same checks, but the analyzer follows its calls only into small functions.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
O=${O:-build}
CC=${CC:-gcc}
CXX=${CXX:-g++}
CLANG=${CLANG:-clang}
CLANG_FORMAT=${CLANG_FORMAT:-clang-format-19}
failed=0
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT

note() {
	printf '  LINT  %s\n' "$*"
}

# A source tarball has no repository. An empty one lists its files.
if [ ! -e .git ]; then
	export GIT_DIR="$temp/git" GIT_WORK_TREE="$PWD"
	git init -q
fi
git ls-files --cached --others --exclude-standard --error-unmatch -- "${@:-.}" >"$temp/given"

# files PATTERN...: those of the given files that match
files() {
	git ls-files --cached --others --exclude-standard -- "$@" | grep -xFf "$temp/given" || true
}

# The sources that are as they were in ANALYZED: none if the checks have changed since.
analyzed() {
	[ -n "${ANALYZED:-}" ] || return 0
	if ! git diff --quiet "$ANALYZED" -- .clang-tidy 2>/dev/null; then
		note "$ANALYZED is unknown, or had other checks: all sources are analyzed in full" >&2
		return 0
	fi
	git diff --name-only --find-renames=100% --diff-filter=r "$ANALYZED" >"$temp/changed"
	git ls-files | grep -vxFf "$temp/changed" || true
}

packages='libprotobuf-c libsodium jansson libseccomp ncursesw check libpq vips'
packages="$packages $(pkg-config --exists mongoc2 && echo mongoc2 || echo libmongoc-1.0)"
[ ! -d cells/collab ] || packages="$packages $(sed -n 's/^collab_PKGS := //p' cells/collab/rules.mk)"
# shellcheck disable=SC2086 # words
flags="-D_GNU_SOURCE -Icore/include -I$O/gen $(pkg-config --cflags $packages)"
# core/compiler/cellc/source/clang.c alone sees libclang's headers; the oldest, as in core/rules.mk.
for clang_header in /usr/lib/llvm-*/include/clang-c/Index.h; do
	[ ! -e "$clang_header" ] || flags="$flags -isystem ${clang_header%/clang-c/Index.h}"
	break
done
for backtrace_header in "$(gcc -print-file-name=include/backtrace.h)" /usr/lib/gcc/*/*/include/backtrace.h; do
	[ -e "$backtrace_header" ] || continue
	flags="$flags -DLIBBACKTRACE_HEADER=\"$backtrace_header\""
	break
done
test_flags="-Itests/lib $(printf -- '-I%s ' core/*/) -Icells -I."

cat >"$temp/one.sh" <<'SH'
# One tool on one file, or clang-tidy on some with the same flags. The environment says the rest.
file=$1
status=0
wrong() {
	echo "$file: $*" >&2
	status=1
}
case $file in
tests/* | *.h) extra=$TEST_FLAGS ;;
*) extra= ;;
esac
# shellcheck disable=SC2086 # words
case $TOOL in
public)
	printf '#include <%s>\nint alone;\n' "${file#core/include/}" >"$TEMP/$$.c"
	cp "$TEMP/$$.c" "$TEMP/$$.cc"
	strict="-Wall -Wextra -Wpedantic -Werror -fsyntax-only -Icore/include -I$O/gen"
	for std in c11 gnu2x; do
		$CC -std=$std $strict "$TEMP/$$.c" || wrong "not clean as $std"
		$CLANG -std=$std $strict "$TEMP/$$.c" || wrong "not clean as $std (clang)"
	done
	$CXX -std=c++17 $strict "$TEMP/$$.cc" || wrong "not clean as C++"
	;;
header)
	printf '#include "%s"\n' "$PWD/$file" >"$TEMP/$$.c"
	$CC -std=gnu2x -Wall -Wextra -Werror -fsyntax-only $FLAGS $extra "$TEMP/$$.c" || wrong 'does not compile alone'
	;;
format)
	$CLANG_FORMAT --dry-run -Werror "$file" 2>/dev/null ||
		wrong "not formatted; run: $CLANG_FORMAT -i $file"
	;;
tidy:*)
	# The analyzer takes nine tenths of the time, and is faster with huge pages.
	GLIBC_TUNABLES=glibc.malloc.hugetlb=1 clang-tidy --quiet "$@" -- \
		-Xclang -analyzer-config -Xclang "${TOOL#tidy:}" \
		-std=gnu2x -Wall -Wextra -Wshadow $FLAGS $extra 2>"$TEMP/$$.err" ||
		{ cat "$TEMP/$$.err"; status=1; }
	;;
esac
exit "$status"
SH
export O CC CXX CLANG CLANG_FORMAT TEMP="$temp" FLAGS="$flags" TEST_FLAGS="$test_flags"

# run_each TOOL WHAT <FILES: one process a file, as many at a time as there are CPUs
run_each() {
	note "$2"
	TOOL=$1 xargs -r -P "$(nproc)" -n 1 sh "$temp/one.sh" || failed=1
}

# tidy SETTINGS LIST: clang-tidy is slow to start, so each process gets ten files
tidy() {
	for select in -e -ve; do
		grep "$select" '^tests/' "$2" |
			TOOL=tidy:$1 xargs -r -P "$(nproc)" -n 10 sh "$temp/one.sh" || failed=1
	done
}

files 'core/include/cell/internal/*.h' 'core/*/*.h' 'cells/*/*.h' 'tests/lib/*.h' 'tests/linear/*.h' 'tests/raft/*.h' 'tests/dht/*.h' ':(exclude,glob)core/include/cell/*.h' ':!cells/examples' >"$temp/headers"
files 'core/*.c' 'cells/*.c' 'tests/*.c' 'clients/*.c' ':!tests/bench' ':!tests/formats' \
	':!tests/integration' ':!tests/real' ':!cells/examples' >"$temp/sources"
analyzed >"$temp/analyzed"
files ':(glob)core/include/cell/*.h' >"$temp/public"
run_each public 'public headers as C11, C23, C++' <"$temp/public"
sed 's|^core/include/\(.*\)|#include <\1>|' "$temp/public" |
	$CXX -std=c++23 -Wall -Wextra -Wpedantic -Werror -fsyntax-only -Icore/include -I"$O/gen" -x c++ - || failed=1
run_each header 'headers alone' <"$temp/headers"

files '*.[ch]' ':!tests/bench' ':!tests/formats' ':!tests/integration' ':!tests/real' \
	':!cells/examples' | grep -vxFf scripts/unformatted.txt >"$temp/formatted" || true
if [ -s "$temp/formatted" ] && ! command -v "$CLANG_FORMAT" >/dev/null; then
	echo "lint: $CLANG_FORMAT is missing; run: sh scripts/install-deps.sh test-all" >&2
	failed=1
else
	run_each format clang-format <"$temp/formatted"
fi

note shellcheck
files '*.sh' '.ci/run' '*/build-step' 'core/*.bash' 'scripts/debian/*.p[ro]*' scripts/debian/cell.config \
	scripts/debian/system-node | xargs -r shellcheck -x || failed=1
# Stories test by `a && b || c`, hand quoted text to other shells, split words on purpose
# (SC2046), count rounds (SC2034), share variables with setup (SC2154), stop at a failed cd (SC2164).
files '*.bats' 'tests/*.bash' |
	xargs -r -P "$(nproc)" -n 20 shellcheck -S warning -e SC2034,SC2046,SC2154,SC2164 || failed=1

note 'checks in stories'
files '*.bats' 'tests/*.bash' | xargs -r awk -f scripts/lint-bats.awk || failed=1

note clang-tidy
grep -vxFf "$temp/analyzed" "$temp/sources" >"$temp/new" || true
grep -xFf "$temp/analyzed" "$temp/sources" >"$temp/old" || true
# The analyzer has the budget of its own shallow mode for each function, and still follows calls.
tidy max-nodes=75000 "$temp/new"
tidy mode=shallow "$temp/old"

[ "$failed" -eq 0 ] || { echo 'lint: see above' >&2; exit 1; }
echo 'lint: nothing to report'
