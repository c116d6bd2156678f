#!/usr/bin/env bats
# A large object. It needs 4 GiB of disk, and most of a minute of CPU.

load suite

# shellcheck disable=SC2034 # bats reads it
BATS_TEST_TIMEOUT=600

setup() { node_start; }
teardown() { node_stop; }

peak_kib() { awk '/^VmHWM/ { print $2 }' "/proc/$(node_pids "$1")/status"; }

@test "an object of 2 GiB takes less than 32 MiB in each process" {
	album_run
	head -c 2G /dev/zero | (ulimit -d 32768 && cell blob put album/films large)
	[ "$(album Copy '"name": "large", "text": "copy"' sha256)" = \
		a7c744c13cc101ed66c29f672f92455547889cc586ce6d44fe76ae824958ea51 ]
	(($(peak_kib blob) < 32768))
	(($(peak_kib album) < 32768))
}
