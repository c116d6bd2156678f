#!/bin/sh
# Run a command as if this x86-64 machine were aarch64, with qemu-user and a cross compiler.
set -eu

usage() {
	cat <<'TXT'
usage: aarch64.sh [-h] FOLDER COMMAND...

Runs COMMAND in a user namespace, where programs for aarch64 start under qemu-user.
There, /usr also has Debian's arm64 libraries, and the compilers and binutils are cross tools.
The first run downloads the libraries into FOLDER. The machine itself does not change.
Needs Linux 6.7, and the packages of `install-deps.sh check-aarch64`.
TXT
}

case ${1:-} in
-h) usage; exit 0 ;;
--inside) inside=true; shift ;;
*) inside=false ;;
esac
[ $# -ge 2 ] || { usage >&2; exit 2; }
mkdir -p "$1"
folder=$(realpath "$1")
shift
triplet=aarch64-linux-gnu

# apt_arm64 ARGUMENT...: apt-get with a state of its own, in which nothing is installed
apt_arm64() {
	apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 \
		-o Dir::State="$folder/apt" -o Dir::State::status=/dev/null \
		-o Dir::Cache="$folder/apt" -o APT::Sandbox::User="$(id -un)" "$@"
}

# fetch_libraries: those of `make run-mesh` and of the unit tests, and the files of a guest
fetch_libraries() {
	rm -rf "$folder/apt" "$folder/sysroot"
	mkdir -p "$folder/apt/lists/partial" "$folder/apt/archives/partial" "$folder/sysroot/usr/lib" \
		"$folder/sysroot/usr/bin"
	ln -s usr/lib usr/bin "$folder/sysroot"
	# The build needs only the headers of libclang, and only the programs of libprotoc.
	packages=$(sh "$(dirname "$0")/install-deps.sh" -l run | grep -e '-dev$' |
		grep -vx -e libclang-dev -e libprotoc-dev)
	apt_arm64 update
	# shellcheck disable=SC2086 # the list is words
	apt_arm64 install --download-only --no-install-recommends $packages check libclang1 libxgboost0 \
		bubblewrap busybox-static linux-image-cloud-arm64
	for deb in "$folder"/apt/archives/*.deb; do
		dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C "$folder/sysroot"
	done
	mkdir -p "$folder/layer/lib" "$folder/layer/include" "$folder/guest"
	mv "$folder"/sysroot/boot/vmlinuz-* "$folder/guest/kernel"
	mv "$folder/sysroot/usr/bin/bwrap" "$folder/sysroot/bin/busybox" "$folder/guest"
	mv "$folder/sysroot/usr/lib/$triplet" "$folder/layer/lib"
	mv "$folder/sysroot/usr/include/$triplet" "$folder/layer/include"
	ln -s "$triplet/ld-linux-aarch64.so.1" "$folder/layer/lib"
	rm -rf "$folder/apt" "$folder/sysroot"
}

link_tools() {
	mkdir -p "$folder/tools"
	for tool in gcc ar as ld ld.gold nm objcopy objdump readelf strip; do
		ln -sf "/usr/bin/$triplet-$tool" "$folder/tools/$tool"
	done
	ln -sf "/usr/bin/$triplet-gcc" "$folder/tools/cc"
	for clang in /usr/bin/clang /usr/bin/clang-[0-9]*; do
		[ -e "$clang" ] || continue
		printf '#!/bin/sh\nexec %s --target=%s "$@"\n' "$clang" $triplet >"$folder/tools/${clang##*/}"
		chmod +x "$folder/tools/${clang##*/}"
	done
}

if ! $inside; then
	[ -e "$folder/layer/lib/ld-linux-aarch64.so.1" ] || fetch_libraries
	link_tools
	exec unshare --user --map-root-user --mount sh "$0" --inside "$folder" "$@"
fi

mount -t overlay overlay -o "lowerdir=/usr:$folder/layer" /usr
mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
grep -v '^#' /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
export PATH="$folder/tools:$PATH" PKG_CONFIG_LIBDIR=/usr/lib/$triplet/pkgconfig:/usr/share/pkgconfig
# Root of this namespace has no other users for its cells, so the command runs as an ordinary one.
exec unshare --user --map-user=1000 --map-group=1000 "$@"
