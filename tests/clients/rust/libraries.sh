#!/bin/sh
# libraries.sh CRATE...: print the options that let rustc use these crates of the tests' build.
# cargo says where they are, since the layout of its folder changes between releases.
set -eu

artifacts=$(sh "$(dirname "$0")/cargo.sh" build -q --message-format json)
printf '%s\n' "$artifacts" | jq -r --args '
	select(.reason == "compiler-artifact") | .target.name as $crate |
	.filenames[] | select(test("\\.(rlib|rmeta|so)$")) |
	"-Ldependency=\(sub("/[^/]*$"; ""))",
	(select($crate | IN($ARGS.positional[])) | "--extern=\($crate)=\(.)")' "$@" | sort -u
