#!/bin/sh
# Run the programs in $GUEST_TESTS on Debian's arm64 kernel, under qemu-system. Prints TAP.
# qemu-user lacks seccomp, namespaces and some system calls. $AARCH64 is the folder of aarch64.sh.
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
libraries=usr/lib/aarch64-linux-gnu

mkdir -m 755 "$root"
cd "$root"
mkdir -p "$libraries" usr/bin build/lib tests dev etc mnt proc sys tmp
ln -s usr/bin usr/lib .
ln -s aarch64-linux-gnu/ld-linux-aarch64.so.1 usr/lib
# The largest libraries are those of libclang.
find "/$libraries" -maxdepth 1 -name '*.so*' -size -4M -exec cp -Pt "$libraries" {} +
cp "$AARCH64/guest/busybox" "$AARCH64/guest/bwrap" usr/bin
cp "$CELL_TOP/tests/real/aarch64/init" .
cp -R "$CELL_BUILD/bin" "$CELL_BUILD/cells" build
cp -R "$CELL_BUILD"/lib/*.so.* "$CELL_BUILD/lib/cell" build/lib
for program in $GUEST_TESTS; do
	cp "$CELL_BUILD/tests/unit/$program" "tests/$(echo "$program" | tr / -)"
done
find . | cpio --quiet -o -H newc -R 0:0 >"$work/initrd"

qemu-system-aarch64 -machine virt -cpu cortex-a72 -m 2G -nodefaults -display none -no-reboot \
	-serial stdio -kernel "$AARCH64/guest/kernel" -initrd "$work/initrd" \
	-append 'quiet panic=-1' | tee "$work/console"
grep -q '^guest: done' "$work/console"
