#!/bin/sh
# Runs the unit tests of the Rust runtime, and prints a line for each.
set -eu

status=0
output=$(sh tests/clients/rust/cargo.sh test -p cell-runtime --test protocol 2>&1) || status=$?
printf '%s\n' "$output" | sed 's/^test \(.*\) \.\.\. ok$/ok \1/; s/^test \(.*\) \.\.\. .*/not ok \1/'
exit "$status"
