#!/bin/sh
# Name each tool and library of the core that is missing or too old, on any distribution.
set -eu

usage() {
	cat <<'TXT'
usage: CC=COMMAND check-deps.sh [-h]

Prints one line for each tool or library that the core needs and this machine lacks, and exits
1 if there is one. CC may have options. make runs this once for each build folder.
The libraries of a single cell are in its rules.mk.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
CC=${CC:-gcc}
lacks=0

lack() {
	echo "check-deps: $*" >&2
	lacks=$((lacks + 1))
}

finish() {
	[ "$lacks" -gt 0 ] || exit 0
	echo 'check-deps: nothing is built; see "Other distributions" in man man/cell-install.7' >&2
	exit 1
}

# at_least NAME VERSION LEAST
at_least() {
	printf '%s\n' "$3" "$2" | sort -C -V || lack "$1 $2 is too old; Cell needs $3"
}

# expand TEXT OPTION...: what the preprocessor makes of TEXT, without empty lines
expand() {
	text=$1
	shift
	# shellcheck disable=SC2086 # words
	printf '%b\n' "$text" | $CC "$@" -E -P -x c - 2>/dev/null | grep .
}

# has_header HEADER OPTION...
has_header() {
	header=$1
	shift
	expand "#if __has_include(<$header>)\nyes\n#endif" "$@" >/dev/null
}

# package NAME LEAST HEADER DEBIAN: a library that pkg-config knows
package() {
	# shellcheck disable=SC2046 # words
	if version=$(pkg-config --modversion "$1" 2>/dev/null) &&
		has_header "$3" $(pkg-config --cflags "$1"); then
		at_least "$1" "$version" "$2"
	else
		lack "the library $1 is missing; Debian calls it $4"
	fi
}

for tool in "${CC%% *}" pkg-config nm objcopy protoc; do
	command -v "$tool" >/dev/null || lack "the program $tool is missing"
done
[ "$lacks" -eq 0 ] || finish

if clang=$(expand '#ifdef __clang__\n__clang_major__\n#endif'); then
	at_least clang "$clang" 14
elif gcc=$(expand __GNUC__); then
	at_least gcc "$gcc" 11
else
	lack "the compiler does not work: $CC"
	finish
fi
if minor=$(expand '#include <features.h>\n#ifdef __GLIBC__\n__GLIBC_MINOR__\n#endif'); then
	at_least glibc "2.$minor" 2.34
else
	lack 'the headers of glibc are missing; Cell works with no other C library'
fi
has_header linux/landlock.h || lack 'the headers of Linux are missing or too old; Cell needs 5.13'
nm -j --version >/dev/null 2>&1 || lack 'binutils is too old; Cell needs 2.37'
at_least protoc "$(protoc --version | cut -d ' ' -f 2)" 3.15
command -v protoc-gen-c >/dev/null ||
	lack 'the program protoc-gen-c is missing; Debian has it in protobuf-c-compiler'
[ -e "${GOOGLE_INCLUDE:-/usr/include}/google/protobuf/compiler/plugin.proto" ] ||
	lack 'google/protobuf/compiler/plugin.proto is missing; Debian has it in libprotoc-dev'

package libprotobuf-c 1.3 protobuf-c/protobuf-c.h libprotobuf-c-dev
package libsodium 1.0.18 sodium.h libsodium-dev
package jansson 2.14 jansson.h libjansson-dev
package libxxhash 0.8 xxhash.h libxxhash-dev
package libseccomp 2.5 seccomp.h libseccomp-dev
package libarchive 3 archive.h libarchive-dev
package expat 2 expat.h libexpat1-dev
package nettle 3 nettle/md5.h nettle-dev
package ncursesw 6 curses.h libncurses-dev
has_header ev.h || lack 'the library libev is missing; Debian calls it libev-dev'
has_header lmdb.h || lack 'the library lmdb is missing; Debian calls it liblmdb-dev'
set -- /usr/lib/llvm-*/include/clang-c/Index.h
[ -e "$1" ] || has_header clang-c/Index.h ||
	lack 'the library libclang is missing; Debian calls it libclang-dev'
finish
