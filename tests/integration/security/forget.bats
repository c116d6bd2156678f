#!/usr/bin/env bats
# Export and forget on one node, with each engine.
# bats file_tags=engines
# shellcheck disable=SC2154 # the helpers set them

load club

setup_file() { club_build; }
teardown_file() { club_stop; }
setup() {
	skip_if_sanitized
	node_start
	engine_start
	cd "$dir" || return
	club_run
	join 7 ada
	join 70 bob
}
teardown() { club_stop; }

# answer TEXT: run a forget on a terminal
answer() {
	python3 - "$1" <<-'EOF'
		import os, pty, sys
		pid, terminal = pty.fork()
		if not pid:
		    os.execlp("cell", "cell", "security", "forget", "club/member:7")
		said = b""
		while b"(yes/no)?" not in said:
		    said += os.read(terminal, 4096)
		os.write(terminal, sys.argv[1].encode() + b"\n")
		sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
	EOF
}

variants() { find "$CELL_STATEDIR/blob.shipped/variants" -type f | wc -l; }

@test "an export has all of one subject, and a forget leaves none of it" {
	cell call club Announce '{"id": 7, "email": "ada@example.org", "balance": -5}'
	cell call club Announce '{"id": 70, "email": "bob@example.org"}'
	printf 'GIF89a\1\0\1\0\200\0\0\0\0\0\377\377\377,\0\0\0\0\1\0\1\0\0\2\2D\1\0;' | cell blob put club/faces 7
	club Shrink 7
	[ "$(variants)" = 1 ]

	[ "$(held 7 'table club/member' email)" = ada@example.org ]
	[ "$(held 7 'table club/member' password)" = '(secret)' ]
	[ "$(held 7 'table club/cell_jobs' balance)" = -5 ]
	until_so 30 prints -5 held 7 'topic joined' balance
	[ "$(held 7 'bucket club/faces' size_bytes | xargs)" = '35 12' ]
	run -0 cell security export club/member:7
	[[ $output == *'note: =1+1, "Zoë"'* && $output != *bob@* ]]
	cell security export --csv club/member:7 >ada.csv
	run -0 python3 -c 'import csv
print(*(row["value"] for row in csv.DictReader(open("ada.csv", encoding="utf-8-sig")) if row["name"] == "note"))'
	[ "$output" = "'=1+1, \"Zoë\"" ]
	run -7 enrol 8 ada

	run -0 cell security forget --yes club/member:7
	[[ $output =~ 'table club/member'\ +'1  rows cleared' ]]
	[[ $output =~ 'table club/visit'\ +'1  rows cleared' ]]
	[[ $output =~ 'bucket club/faces'\ +'2  files deleted' ]]
	[[ $output == *'Not covered:'*'add --account'*'key file'* ]]
	[ "$(faces ada) $(variants) $(faces bob)" = '0 0 1' ]
	run -0 cell security export club/member:7
	[[ $output == *'is forgotten'* && $output != *ada@* && $output != *Zoë* ]]
	[ "$(held 70 'table club/member' email)" = bob@example.org ]
	enrol 8 ada
	until_so 30 prints 'ok started' outcomes forget
	[[ $(outcomes export) == ok* ]]
	cell health security
}

@test "a forget asks first, and refuses a mistyped subject" {
	run -2 cell security forget --yes member:7
	run -2 cell security export club/member
	run -3 cell security forget --yes club/membre:7
	[[ $output == *'did you mean club/member:7?'* ]]
	run -3 cell security forget --yes club/member:07
	run -3 cell security export club/member:seven
	run -2 cell blob put club/faces 7.png /dev/null
	run -2 cell security forget club/member:7 <<<yes
	run -1 answer no
	[ "$(held 7 'table club/member' email)" = ada@example.org ]
	answer yes
	[ "$(held 7 'table club/member' email)" = null ]

	# This subject has no key.
	echo 'face of eve' | cell blob put club/faces 9/a
	cell security forget --yes club/member:9
	[ "$(faces eve)" = 0 ]
}

@test "a program exports and forgets its own subjects, and an id can be used again" {
	[[ $(club Show member:7) == *ada@example.org* ]]
	run -5 club Show shop/customer:7
	run -5 club Leave shop/customer:7
	run ! club LeaveAtomically member:7
	[[ $output == *'outside db::atomic'* ]]
	until_so 30 prints ok outcomes export
	club Leave member:7
	[ "$(faces ada)" = 0 ]

	cell call club Expel '{"id": 7}'
	join 7 eve
	cell security sweep
	run -0 held 7 'audit trail' action
	[[ $output != *security.export* ]]
	[ "$(held 7 'table club/member' email) $(faces eve)" = 'eve@example.org 1' ]
}

@test "a lone node that has lost the cell's folder makes no new hash key" {
	folder_lose() {
		kill "$core"
		wait "$core"
		rm -r "$CELL_STATEDIR/security.shipped"
		node_run
		club_run
	}
	cell -q security backup saved.keys
	folder_lose
	run ! enrol 8 ada
	[[ $output == *'keys are missing'*'cell security restore FILE'* ]]
	run -8 cell health security
	cell -q security restore saved.keys
	run -7 enrol 8 ada
	enrol 9 eve
	cell security keys

	folder_lose
	run ! enrol 10 joe
	cell -q security accept
	enrol 10 joe
}
