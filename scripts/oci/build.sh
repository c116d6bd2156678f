#!/bin/sh
# Build the container images from the Debian packages.
set -eu

usage() {
	cat <<'TXT'
usage: [BASE=IMAGE] [PACKAGES=NAMES] build.sh [-h] DEBS FOLDER

Builds the images localhost/cell and localhost/cell-dev with buildah, from the .deb files in
the folder DEBS. Saves them as cell.tar and cell-dev.tar in FOLDER.

  BASE      the image to start from; by default, mmdebstrap makes a bare Debian
  PACKAGES  the optional packages to install; the Containerfile has the default
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
[ $# -eq 2 ] || { usage >&2; exit 2; }
debs=$1 folder=$2 here=$(dirname "$0")

fail() {
	echo "make oci: $*" >&2
	exit 1
}

for package in cell cellc ${PACKAGES:-}; do
	set -- "$debs/${package}_"*.deb
	[ -e "$1" ] || fail "$debs has no package $package; cell-install(7) lists the packages"
	[ $# -eq 1 ] || fail "$debs has several versions of the package $package"
done

work=$(mktemp -d /var/tmp/cell-oci.XXXXXX)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
mkdir "$work/context"
cp "$debs"/*.deb "$work/context"

if [ -z "${BASE:-}" ]; then
	BASE=localhost/cell-base
	sh "$here/debian.sh" "$work/base.tar"
	container=$(buildah from scratch)
	buildah add --quiet "$container" "$work/base.tar" /
	buildah commit --quiet --rm "$container" "$BASE"
fi

# build STAGE NAME. A chroot needs no cgroups, so it also works in a CI runner's container.
build() {
	buildah build --isolation "${BUILDAH_ISOLATION:-chroot}" --layers --build-arg BASE="$BASE" \
		${PACKAGES+--build-arg PACKAGES="$PACKAGES"} --file "$here/Containerfile" \
		--target "$1" --tag "localhost/$2" "$work/context"
	buildah push --quiet "localhost/$2" "docker-archive:$work/$2.tar:localhost/$2:latest"
}

build node cell
build dev cell-dev
mkdir -p "$folder"
mv "$work/cell.tar" "$work/cell-dev.tar" "$folder"
printf '%s\n' "$folder/cell.tar" "$folder/cell-dev.tar"
