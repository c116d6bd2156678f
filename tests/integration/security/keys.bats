#!/usr/bin/env bats
# The keys of personal data on one node.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"
load keys

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	program_stop
	[ -z "${disk:-}" ] || umount -l "$disk"
	node_stop
}

# as_cell NAME USES ORDER...: the answer that a cell of this name gets
as_cell() {
	install -D "$(command -v sealer)" "$dir/$1/sealer"
	printf '[cell]\nname = %s\nexec = sealer %s\n[uses]\n%s\n' "$1" "${*:3}" "$2" >"$dir/$1/$1.cell"
	cell -q run "$dir/$1/$1.cell" >/dev/null
	until_so 10 answer_of "$1"
}
answer_of() { grep -ohE 'pii1[^ "]*|Ada|\<[0-9a-f]{32}\>|PERMISSION_DENIED' "$CELL_RUNDIR/log/$1"*; }

@test "a forgotten key is in no file and no cache, and its id can name a new person" {
	ada=$(sealer seal shop/customer:7 Ada)
	bob=$(sealer seal shop/customer:8 Bob)
	secret=$(secret_of "$dir" shop/customer:7)
	[ "$(files_with "$secret" "$dir")" = "$dir/$KEY_FILE" ]
	program_start
	[ "$(program_ask open "$ada")" = Ada ]

	forget shop/customer:7
	[ "$(program_ask open "$ada")" = '(forgotten)' ]
	[ -z "$(files_with "$secret" "$dir")" ]
	[[ $(program_ask seal shop/customer:7 Ada) == FAILED_PRECONDITION* ]]

	eve=$(sealer new shop/customer:7 Eve)
	node_kill security
	until_so 20 opens "$eve" Eve
	opens "$(program_ask seal shop/customer:7 more)" more
	is_forgotten "$ada"
	opens "$bob" Bob
	forget shop/customer:7
	is_forgotten "$eve"
}

@test "a cell seals under its own key, and needs the envelope to get another" {
	ada=$(sealer seal shop/customer:7 Ada)
	[ "$(as_cell stranger '' open "$ada")" = PERMISSION_DENIED ]
	[ "$(as_cell reports 'security = app' open "$ada")" = Ada ]
	bill=$(as_cell billing 'security = app' seal shop/customer:7 bill)
	[ "$(secret_of "$dir" shop/customer:7 | sort -u | wc -l)" = 2 ]
	opens "$bill" bill
	run -1 sealer open "${ada:0:12}AAAAAAAA${ada:20}"
	[[ $output == 'DATA_LOSS: a key of shop/customer:7 is missing'* ]]
	forget shop/customer:7
	is_forgotten "$bill"
}

@test "a cell gets the hash key of its store, and of the subjects in its tables" {
	hash=$(sealer hash shop ada)
	[ "$(as_cell shop 'security = app' hash shop ada)" = "$hash" ]
	compile_setup
	project_enter "$BATS_TEST_TMPDIR/billing" billing
	cat >bill.c <<-'E'
		#include <cell/cell.h>

		struct [[db::table, security::subject(id, of = "shop/customer")]] bill {
			[[db::key]] uint64_t id;
			[[security::pii, db::index]] const char *email;
		};
	E
	# shellcheck disable=SC2086 # a list of words
	cellc --start $flags -c bill.c
	[ "$(as_cell billing 'security = app' hash shop ada)" = "$hash" ]
	[ "$(as_cell reports 'security = app' hash shop ada)" = PERMISSION_DENIED ]
	grants() { cell audit list --action security.hash_key --json | jq -r '.entries[] | .caller + " " + .subject'; }
	until_so 60 prints 'billing shop' grants
}

@test "cell test seals and finds personal data" {
	skip_if_sanitized
	compile_by_make
	cell -q new notes
	cd notes
	rm test.sh
	cat >author.h <<-'E'
		#include <cell/cell.h>

		struct [[db::table, security::subject(id)]] author {
			[[db::key]] uint64_t id;
			[[security::pii, db::unique]] const char *email;
		};
	E
	echo '#include "author.h"' >author.c
	cat >test.c <<-'E'
		#include "author.h"

		[[test::program]];

		int main(void)
		{
			struct cell_call *call = cell_open("test");
			struct author ada = { .id = 7, .email = "ada@example.org" };
			int err = author_put(call, &ada) ?: author_by_email(call, ada.email, &ada);

			return cell_exit(call, err);
		}
	E
	cell build --fix
	cell test
}

@test "a deleted key file is reported, and no new hash key hides the rows" {
	hash=$(sealer hash shop ada)
	rm "$dir/$KEY_FILE"
	run -8 cell security keys
	[[ $output == *'cell security backup FILE'* ]]
	cell -q security backup saved.keys
	is_lost() { [[ $(sealer hash shop ada) == *'the key file was lost'* ]]; }
	cell -q retire security
	until_so 30 is_lost
	node_kill security
	until_so 30 is_lost
	run -8 cell health security
	cell -q security restore saved.keys
	prints "$hash" sealer hash shop ada
	cell -q security accept
	is_audited() { [ "$(cell audit list --outcome ok | grep -cE 'security.(backup|restore|accept)')" = 3 ]; }
	until_so 60 is_audited
	until_so 30 is_healthy
}

@test "cell spy and core dumps show no key" {
	ada=$(sealer seal shop/customer:7 Ada)
	prints 00000000 cat "/proc/$(node_pids security)/coredump_filter"
	mkdir spied
	cell spy --json security >spied/seen 3>&- &
	is_seen() {
		opens "$ada" Ada && cell -q security backup -f saved.keys &&
			[ "$(grep -c Fetch spied/seen)" -ge 4 ] && grep -q Save spied/seen
	}
	until_so 30 is_seen
	kill $!
	[ -z "$(files_with "$(secret_of "$dir" shop/customer:7)" spied)" ]
}

@test "a damaged key is an error until a backup brings it back" {
	ada=$(sealer seal shop/customer:7 Ada)
	cell -q security backup saved.keys
	slot_damage "$dir" 1
	run -1 sealer open "$ada"
	[[ $output == DATA_LOSS* ]]
	run -8 cell health security
	[[ $output == *'cell security restore FILE'* ]]
	run -1 cell security backup second.keys
	cell -q security restore saved.keys
	opens "$ada" Ada
	is_healthy
}

@test "a full disk refuses new keys, and still takes a tombstone" {
	sealer seal shop/customer:7 Ada
	forget shop/customer:7
	cell -q security backup --no-keys tombstone
	node_stop
	node_start
	mkdir -p "$dir/state/security.shipped"
	mount -t tmpfs -o size=600k tmpfs "$dir/state/security.shipped" || skip "no small disk: for root only"
	disk=$dir/state/security.shipped
	ada=$(sealer seal shop/customer:7 Ada)
	run -1 dd if=/dev/zero of="$disk/filler"
	run -1 sealer many shop/guest: 3000
	[[ $output == RESOURCE_EXHAUSTED* ]]
	run -8 cell health security
	opens "$ada" Ada
	cell -q security restore --force tombstone
	is_forgotten "$ada"
	rm "$disk/filler"
	mount -o remount,size=9M "$disk"
	until_so 60 is_healthy
	sealer many shop/guest: 3000 >/dev/null
}

@test "many subjects take little memory, in the cell and in the program" {
	n=${SUBJECTS:-50000}
	sealer many shop/customer: "$n" >sealed
	node_kill security
	until_so 30 prints "$n" key_count
	program_start
	[ "$(program_ask check sealed)" = "$n whole, 0 forgotten" ]
	! has_sanitizer || return 0
	peak_kib() { awk '$1 == "VmHWM:" { print $2 }' "/proc/$1/status"; }
	[ "$(peak_kib "$program")" -lt 16000 ]
	[ "$(peak_kib "$(node_pids security)")" -lt $((12000 + n / 30)) ]
}
