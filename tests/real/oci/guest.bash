# A Debian with its own kernel and systemd, in qemu. It reaches no network.
# qemu emulates the CPU, because some virtual machines offer a KVM that cannot boot this kernel.
# It has Podman with the image of a node, and Cell's packages from $DEBS.
# The user ada may use sudo.

load "$CELL_TOP/tests/lib/until"

GUEST_PACKAGES=linux-image-cloud-amd64,tiny-initramfs,systemd-sysv,udev,dbus,libpam-systemd
GUEST_PACKAGES+=,openssh-server,sudo,ca-certificates,apparmor,podman,crun

# guest_root: the guest's files. They take minutes to make, so the build folder keeps them.
guest_root() {
	root=$CELL_BUILD/oci/guest
	if [ ! -d "$root" ]; then
		rm -rf --one-file-system "$root.new"
		sh "$CELL_TOP/scripts/oci/debian.sh" "$root.new" --include="$GUEST_PACKAGES"
		mv "$root.new" "$root"
	fi
	rm -rf "$root/packages"
	mkdir "$root/packages"
	cp "$DEBS"/{cell,libcell0,libcellstore0}_*.deb "$root/packages"
	ssh-keygen -q -t ed25519 -N '' -f "$guest/key"
	cp "$guest/key.pub" "$root/etc/ssh/authorized_keys"
	echo "guest $(<"$root/etc/ssh/ssh_host_ed25519_key.pub")" >"$guest/known"
	cp /etc/resolv.conf "$root/etc"
	sh "$CELL_TOP/scripts/container.sh" run "$root" sh -eu <<-'SH'
		apt-get update -q
		apt-get install -qy --no-install-recommends --reinstall --allow-downgrades /packages/*.deb
		mktirfs -o /boot/virtio.img --auto-modules=no --microcode=no \
			--include-modules=virtio_pci,virtio_blk "$(ls /lib/modules)"
		id ada || useradd --create-home --shell /bin/bash ada
		echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada
		echo 'AuthorizedKeysFile /etc/ssh/authorized_keys' >/etc/ssh/sshd_config.d/keys.conf
		echo guest >/etc/hostname
		echo '127.0.0.1 localhost guest' >/etc/hosts
		: >/etc/resolv.conf
		printf '[Match]\nName=eth0\n[Network]\nAddress=10.0.2.15/24\n' >/etc/systemd/network/eth0.network
		systemctl enable systemd-networkd
		systemctl disable cellcore podman podman-restart podman-auto-update
		systemctl mask systemd-networkd-wait-online timers.target e2scrub_reap
	SH
}

# guest_make: its disk
guest_make() {
	local root
	[ "$(id -u)" -eq 0 ] || skip 'only root can make the guest'
	[ "$(uname -m)" = x86_64 ] || skip 'the guest is x86-64, like its packages'
	export guest=$BATS_FILE_TMPDIR/guest
	mkdir "$guest"
	guest_root
	# Unpacking an image takes minutes in the guest, so Podman gets it now.
	rm -rf "$root/var/lib/containers/storage"
	buildah --root "$root/var/lib/containers/storage" --runroot "$guest/buildah" --storage-driver overlay \
		pull --quiet "docker-archive:$CELL_BUILD/oci/cell.tar"
	cp -L "$root/vmlinuz" "$root/boot/virtio.img" "$guest"
	mke2fs -q -t ext4 -d "$root" "$guest/disk" 8G
}

# guest_start [KERNEL-OPTION...]
guest_start() {
	local port
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	printf '%s\n' 'HostName 127.0.0.1' "Port $port" "IdentityFile $guest/key" 'IdentitiesOnly yes' \
		'BatchMode yes' "UserKnownHostsFile $guest/known" 'HostKeyAlias guest' \
		'KexAlgorithms curve25519-sha256' 'ConnectTimeout 60' >"$guest/ssh"
	qemu-system-x86_64 -accel tcg -m 3G -nodefaults -display none -no-reboot \
		-daemonize -pidfile "$guest/pid" -serial "file:$guest/console" \
		-kernel "$guest/vmlinuz" -initrd "$guest/virtio.img" -device virtio-rng \
		-append "root=/dev/vda rw console=ttyS0 quiet panic=-1 net.ifnames=0 mitigations=off $*" \
		-drive "file=$guest/disk,format=raw,if=virtio,snapshot=on" \
		-nic "user,model=virtio,restrict=on,hostfwd=tcp:127.0.0.1:$port-:22" 3>&-
	until_so 600 guest_has_settled
	as root true || { cat "$guest/console"; return 1; }
}

guest_has_settled() { [ ! -e "$guest/pid" ] || as root true; }

guest_stop() {
	[ ! -e "$guest/pid" ] || kill "$(<"$guest/pid")"
	until_so 60 test ! -e "$guest/pid"
}

# as USER LINE: log in, run a line of shell, and log out
as() { ssh -F "$guest/ssh" "$1@guest" "$2"; }
