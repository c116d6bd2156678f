#!/bin/sh
# Lets cellc check the C++ that a Makefile gives to another compiler. It is installed under two
# names. gcc finds cc1plus through $COMPILER_PATH, and make finds clang++ through $PATH.
set -euf

name=${0##*/}
cellc=${0%/*}/../../../bin/cellc

# others LIST: the folders of LIST, without ours
others() (
	IFS=:
	left=
	for folder in $1; do
		# shellcheck disable=SC3013 # every sh has -ef
		[ "$folder/$name" -ef "$0" ] || left=$left:$folder
	done
	printf '%s\n' "${left#:}"
)

# preprocess WORD...: to standard output. The compilation reports any errors.
preprocess() {
	previous=
	for word; do
		shift
		[ "${word#-o}" != "$word" ] || [ "$previous" = -o ] || set -- "$@" "$word"
		previous=$word
	done
	[ "$name" = cc1plus ] || set -- "$@" -Qunused-arguments -MF /dev/null
	"$real" -E "$@" 2>/dev/null
}

if [ "$name" = cc1plus ]; then
	COMPILER_PATH=$(others "$COMPILER_PATH")
	[ -n "$COMPILER_PATH" ] || unset COMPILER_PATH
	real=$("$COLLECT_GCC" -print-prog-name=cc1plus)
else
	PATH=$(others "$PATH")
	real=$name
	# `cell build` need not check this compilation again.
	export CCC_OVERRIDE_OPTIONS="${CCC_OVERRIDE_OPTIONS:-#} X-gen-cdb-fragment-path"
fi

reads_input=false
previous=
for word; do
	case $word in
	-E) exec "$real" "$@" ;;
	- | /dev/stdin) [ "$previous" = -o ] || reads_input=true ;;
	esac
	previous=$word
done

if "$reads_input"; then
	text=$(cat)
	printf '%s\n' "$text" | preprocess "$@" | "$cellc" --check-cxx -
	printf '%s\n' "$text" | "$real" "$@"
else
	preprocess "$@" </dev/null | "$cellc" --check-cxx -
	exec "$real" "$@"
fi
