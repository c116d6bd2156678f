#!/usr/bin/env bats
# The example conduit is backed up while people write, and another user restores it.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

setup() {
	skip_if_sanitized
	[ "$(id -u)" -eq 0 ] || skip "only root can be another user"
	node_start "log = log" "resolver = nucleus" "gateway = gateway" "spawn = nucleus"
	home=$dir/nobody
}

teardown() {
	[ -n "${home:-}" ] || return 0
	touch "$dir/enough"
	[ ! -e "$home/run" ] || as_nobody cell -q down
	node_stop
}

# That user may be unable to enter the build folder, and so gets a copy of Cell.
as_nobody() {
	setpriv --reuid 65534 --regid 65534 --clear-groups env -C "$home" HOME="$home" PATH="$home/bin:$PATH" \
		CELL_RUNDIR="$home/run" CELL_STATEDIR="$home/state" "$@" 3>&-
}

user() { echo "{\"user\": {\"username\": \"$1\", \"email\": \"$1@example.org\", \"password\": \"open sesame\"}}"; }

# write NAME: sign up, and publish until it is enough; print each slug that was acknowledged
write() {
	local token i=0 reply
	token=$(curl -fsS "$api/users" --json "$(user "$1")" | jq -r .user.token)
	until [ -e "$dir/enough" ]; do
		reply=$(curl -fsS "$api/articles" -H "Authorization: Token $token" \
			--json "{\"article\": {\"title\": \"$1 $((++i))\", \"description\": \"d\", \"body\": \"b\"}}")
		[[ $reply =~ \"slug\":\"([^\"]*) ]]
		echo "${BASH_REMATCH[1]}"
	done
}

has_written() { [ "$(wc -l <"$dir/acknowledged")" -ge "$1" ]; }

@test "conduit's users log in after a restore, and each acknowledged article is there" {
	compile_by_make
	cp -R "$CELL_TOP/cells/examples/conduit" "$dir"
	cd "$dir/conduit"
	cell -q build -- -s
	cell -q deploy .
	api=$(cell http address)/api
	for name in ada bob eve; do
		write $name >>"$dir/acknowledged" 3>&- &
		writers+=($!)
	done
	until_so 60 has_written 60
	sort "$dir/acknowledged" >"$dir/before"
	mkdir -p "$home/lib/cell"
	cell -q backup "$home/node.tar"
	until_so 60 has_written $(($(wc -l <"$dir/acknowledged") + 9))
	touch "$dir/enough"
	for pid in "${writers[@]}"; do
		wait "$pid"
	done
	cell -q down
	cd "$home"
	rm -r "$dir/conduit" "$CELL_STATEDIR"

	cp -a "$CELL_BUILD/bin" "$CELL_BUILD/cells" .
	cp -a "$CELL_BUILD"/lib/*.so.* lib
	cp -a "$CELL_BUILD/lib/cell/lib" lib/cell
	chown -R 65534:65534 .
	as_nobody cell -q restore node.tar
	as_nobody cell -q init --name "copy$$"
	as_nobody cell -q up
	api=$(as_nobody cell http address)/api
	until_so 60 curl -fs -o /dev/null "$api/tags"
	for name in ada bob eve; do
		token=$(curl -fsS "$api/users/login" --json "$(user $name)" | jq -r .user.token)
		[ "$(curl -fsS "$api/user" -H "Authorization: Token $token" | jq -r .user.username)" = $name ]
	done
	as_nobody cell db scan article --json | jq -r .slug | sort >"$dir/after"
	[ -z "$(comm -23 "$dir/before" "$dir/after")" ]
	curl -fsS -o /dev/null "$api/articles/$(tail -1 "$dir/before")"
	as_nobody cell -q restart conduit
}
