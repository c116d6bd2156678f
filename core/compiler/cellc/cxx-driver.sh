#!/bin/sh
# Runs the next compiler of this name in $PATH with cxx-check.sh. A gcc that was moved from its
# first place looks for cc1plus there before it heeds $COMPILER_PATH. Only -B comes earlier.
set -euf

here=${0%/*}
rest=
IFS=:
for folder in $PATH; do
	# shellcheck disable=SC3013 # every sh has -ef
	[ "$folder" -ef "$here" ] || rest=$rest:$folder
done
PATH=${rest#:}
exec "${0##*/}" -B"$here/../" "$@"
