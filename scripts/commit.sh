#!/bin/sh
# Print the commit of this source tree, for `cell --version`.
set -eu

usage() {
	cat <<'TXT'
usage: commit.sh [-h]

Prints the first 12 digits of the commit of a git checkout, or of a tarball from `make dist`.
It adds "-dirty" if a tracked file of the checkout has changed. Other trees are "unknown".
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."

# git archive puts the commit here; see .gitattributes.
# shellcheck disable=SC2016 # git expands it
commit='$Format:%H$'
case $commit in
*[!0-9a-f]*) ;;
*) printf '%.12s\n' "$commit" && exit 0 ;;
esac

# A repository in a folder above is that of another project.
if [ ! -e .git ] || ! commit=$(git rev-parse --verify HEAD 2>/dev/null); then
	echo unknown
	exit 0
fi
# Without this option, `sudo make install` would write git's index as root.
changes=$(git --no-optional-locks status --porcelain --untracked-files=no)
printf '%.12s%s\n' "$commit" "${changes:+-dirty}"
