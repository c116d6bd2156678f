#!/bin/sh
# Make a bare Debian of this machine's release, without a registry.
set -eu

usage() {
	cat <<'TXT'
usage: debian.sh [-h] TARGET [OPTION...]

Makes TARGET, a folder or a .tar file, with mmdebstrap and its OPTIONs. The packages come
from the Debian sources of this machine's apt, with their security updates.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
[ $# -ge 1 ] || { usage >&2; exit 2; }
target=$1
shift

# shellcheck source=/dev/null
. /etc/os-release
# shellcheck disable=SC2016 # apt expands it
sources=$(apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' \
	'Origin: Debian' 'Component: main' | sort -u)
if [ "$ID" != debian ] || [ -z "$sources" ]; then
	echo 'debian.sh: apt knows no sources of Debian. On Debian, run "apt-get update".' >&2
	echo 'debian.sh: elsewhere, name an image of this system: make oci BASE=IMAGE' >&2
	exit 1
fi

# mmdebstrap copies two files of this machine, which a runtime provides.
# shellcheck disable=SC2016 # the hook's shell expands it
echo "$sources" | mmdebstrap --variant=minbase \
	--customize-hook='rm -f "$1/etc/hostname" "$1/etc/resolv.conf"' \
	"$@" "$VERSION_CODENAME" "$target" -
