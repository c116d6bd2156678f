#!/bin/sh
# Lets cellc check the C++ that a Makefile gives to gcc, which finds this as cc1plus through
# $COMPILER_PATH. With --recipe COMMAND..., it runs the command and checks clang's records.

cellc=${0%/*}/../../../bin/cellc

if [ "${1:-}" = --recipe ]; then
	shift
	"$@" || exit
	exec "$cellc" --check-clang
fi

set -euf

# others LIST: the folders of LIST, without ours
others() (
	IFS=:
	left=
	for folder in $1; do
		# shellcheck disable=SC3013 # every sh has -ef
		[ "$folder/cc1plus" -ef "$0" ] || left=$left:$folder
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
	# Without __CELLC__, CELL() may expand to nothing.
	"$real" -E -D__CELLC__ "$@" 2>/dev/null
}

COMPILER_PATH=$(others "${COMPILER_PATH:-}")
[ -n "$COMPILER_PATH" ] || unset COMPILER_PATH
real=$("$COLLECT_GCC" -print-prog-name=cc1plus)

# The object gets the mark of source/unexpanded.h.
set -- "$@" -frecord-gcc-switches -fno-builtin-cell_cxx_is_checked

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
