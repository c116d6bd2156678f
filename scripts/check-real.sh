#!/bin/sh
# Run the checks against outside servers that this commit has not had yet.
set -eu

usage() {
	cat <<'TXT'
usage: [LIGHT_CHECKS=TARGETS] check-real.sh [-h] TARGET...

Makes each target, also after a failure, and keeps its result; see results.sh -h.
Exits 1 if one has failed on this commit, now or before.
The light checks also count for ".ci/run --all", so they may skip no test.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
# A check that was interrupted has not failed.
trap 'exit 130' HUP INT TERM

key=$(sh scripts/results.sh key)
failed=
for check; do
	result=$(echo "make $check" | sh scripts/results.sh show "$key" | cut -d' ' -f1)
	if [ "$result" = not-run ]; then
		began=$(date +%s) result=passed no_skips=${NO_SKIPS:-}
		case " ${LIGHT_CHECKS:-} " in *" $check "*) no_skips=1 ;; esac
		NO_SKIPS=$no_skips ${MAKE:-make} --no-print-directory T= "$check" || result=failed
		sh scripts/results.sh add "$key" "$result" "make $check"
		echo "check-real: $check: $(($(date +%s) - began)) s"
	else
		echo "check-real: $check: $result before"
	fi
	[ "$result" = passed ] || failed="$failed $check"
done
[ -z "$failed" ] || { echo "check-real: FAILED:$failed" >&2; exit 1; }
