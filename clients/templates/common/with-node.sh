#!/bin/sh
# with-node.sh COMMAND...: run the command beside a temporary node that has this cell.
set -eu

folder=$(mktemp -d)
export CELL_RUNDIR="$folder/run" CELL_STATEDIR="$folder/state"
trap 'cell -q down || true; rm -rf "$folder"' EXIT
trap 'exit 130' INT TERM

cell -q up
if ! cell -q run "$(dirname "$0")" || ! "$@"; then
	cell logs @NAME@ >&2 || true
	exit 1
fi
