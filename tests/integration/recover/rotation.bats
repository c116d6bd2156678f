#!/usr/bin/env bats
# Types the commands of cell-rotation(7) while the site serves, and then tries each old copy.
# shellcheck disable=SC2154 # the libraries set them

load store
load "$CELL_TOP/tests/lib/follow"

setup_file() { store_build; }
setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

partner=ed25519:2tvRhKLVJvHr3VwG_a2TWbIodZtNf3nWZon6JUqthUY

# typed I SECTION: the page's commands, on node I
typed() {
	blocks cell-rotation.7 "$2" >typed
	[ -s typed ]
	mesh_on "$1" sh -ex typed </dev/null
}

# visit: orders at each door in turn. A link that closes fails its calls, so curl tries again.
visit() {
	local id=0
	until [ -e enough ]; do
		((++id))
		web $((id % 3 + 1)) /orders --json "{\"id\": $id}" --retry 5 --retry-delay 1 -o /dev/null
		echo $id >>acknowledged
	done
}

status_at() { web "$@" -o /dev/null -w '%{http_code}' 2>/dev/null || true; }
key_of() { mesh_on "$1" cell gateway --json | jq -r .key; }
mesh_key_at() { mesh_on "$1" cell mesh --json | jq -r '.key + " " + .accepted[0].key'; }
column_keys() {
	find {"${home[1]}","${home[2]}","${home[3]}"}/state/celldb -name keys -exec grep -h '^[0-9]' {} + |
		cut -d ' ' -f 2 | sort -u
}

# copy_start I: node 9 runs as node I, with the gateway's files from before
copy_start() {
	mesh_down 9
	rm -rf "${home[9]}/state/gateway"
	cp -a "copy$1/gateway" "${home[9]}/state"
	rm -f "${home[9]}/state/gateway/gateway.conf"
	sed -i "s/^name = .*/name = ${name[$1]}/" "${home[9]}/run/node.conf"
	mesh_again 9
}
copy_is_refused() {
	mesh_on 9 cell gateway --json |
		jq -e '.links == [] and ([.unreached[].reason | select(test("not trusted there|not a member"))] | length == 2)'
}

@test "a person leaves, and nothing that they have copied still works" {
	store_start
	cell -q mesh create >old-mesh-key
	cell -q mesh accept "$partner" as acme
	cell -q blob put store/notes note <<<private
	cell -q auth add --no-password mallory
	api_key=$(cell -q auth key mallory)
	until_so 30 order 1 1
	for i in 1 2 3; do
		tokens[i]=$(text_at $i /tokens --json '{"text": "ada"}')
		web 1 /me -H "Authorization: Bearer ${tokens[i]}"
		invitations[i]=$(mesh_on $i cell -q gateway invite --server)
		mesh_on $i cell call gateway cell.gateway.v1.Gateway/Sign '{"purpose": "release"}' >signature$i
		cell call gateway cell.gateway.v1.Gateway/Verify "$(<signature$i)"
		mkdir copy$i
		cp -a "${home[i]}"/state/{gateway,secret} copy$i
	done
	address=$(text_at 1 /addresses --json '{"text": "note"}')
	[ "$(web 2 "$address")" = private ]
	web 2 /me -H "Authorization: Bearer $api_key"
	column_keys >old-column-keys
	[ -s old-column-keys ]

	touch acknowledged
	mesh_begin 1 visit
	until_so 30 has_lines acknowledged 3
	for i in 1 2 3; do
		typed $i 'KEYS OF NODES'
	done
	for i in 1 2 3; do
		typed $i 'KEYS OF DATA'
	done
	printf coffee >motto.txt
	typed 1 'KEYS OF THE SITE'
	until_so 30 has_lines acknowledged $(($(wc -l <acknowledged) + 3))
	touch enough
	mesh_await "$begun"
	until_so 60 orders_are "$(xargs <acknowledged)"
	until_so 60 cell health --mesh

	mesh_up 9
	servers_at 1
	for i in 1 2 3; do
		[ "$(status_at $i /me -H "Authorization: Bearer ${tokens[i]}")" = 401 ]
		[ "$(status_at $i /me -H "Authorization: Bearer $api_key")" = 401 ]
		[ "$(status_at $i "$address")" = 403 ]
		run ! cell call gateway cell.gateway.v1.Gateway/Verify "$(<signature$i)"
		[[ $output == *'not a member of the mesh'* ]]
		run ! mesh_on 9 sh -c "${invitations[i]}"
		[[ $output == *'is not trusted'* ]]
		until_so 30 prints "$(cell mesh key) $partner" mesh_key_at $i

		web 1 /me -H "Authorization: Bearer $(text_at $i /tokens --json '{"text": "ada"}')"
		[ "$(web 1 "$(text_at $i /addresses --json '{"text": "note"}')")" = private ]
		[ "$(text_at $i /motto)" = coffee ]
		[ "$(mesh_on $i cell db get store/purchase 1 --json | jq -r .card)" = 4242 ]
	done
	[ "$(cell mesh key)" != "$(<old-mesh-key)" ]
	until_so 30 prints '' eval 'column_keys | comm -12 - old-column-keys'

	for i in 1 2 3; do
		copy_start $i
		until_so 30 copy_is_refused
		mesh_on 9 cell -q disable secret
		rm -rf "${home[9]}/state/secret"
		cp -a "${home[i]}/state/secret" "${home[9]}/state"
		cp "copy$i/secret/master.key" "${home[9]}/state/secret"
		mesh_on 9 cell -q enable secret
		[[ $(mesh_on 9 cell secret list 2>&1) == *'master key'*'open'* ]]
	done

	# A new server runs the release that an old key has signed.
	mesh_up 4
	servers_join 4 2
	mesh_on 1 cell -q scale store 4
	until_so 90 prints coffee text_at 4 /motto
}

@test "a node's key is rotated only if all members can follow, also across restarts" {
	servers_new 1 2 3
	mesh_up 4
	mesh_join 4
	mesh_wait 4
	mesh_down 4
	servers_at 1
	before=$(key_of 1)
	run -1 cell gateway rotate-key
	[[ $output == *"${name[4]} has no link"* ]]
	[ "$(key_of 1)" = "$before" ]
	mesh_again 4
	servers_at 1
	until_so 30 mesh_sees 1 4

	# The command is killed before the restart, and a member misses that.
	cell call gateway rotate >/dev/null
	mesh_kill 1 4
	mesh_again 1
	[ "$(key_of 1)" != "$before" ]
	until_so 30 servers_vote 1 3
	mesh_again 4
	mesh_wait 4
	mesh_on 1 cell -q gateway rotate-key
	mesh_on 4 cell -q gateway rotate-key
	for i in 1 2 3 4; do
		servers_are $i 3
		[ "$(mesh_on $i cell gateway trust pending --json)" = '[]' ]
		[ "$(mesh_on $i cell gateway trust --json | jq -r '.[0].key')" = "$(key_of 1)" ]
	done
	until_so 30 mesh_on 1 cell health --mesh
}

@test "a rotation of the master key that is cut short ends at the next start" {
	mesh_up 1
	folder=${home[1]}/state/secret
	for secret in a b; do
		cell -q secret set $secret <<<value
	done
	cp -a "$folder" before
	cell -q secret rotate-key
	cell -q retire secret
	mv "$folder/master.key" "$folder/master.key.next"
	cp -a before/{master.key,b.sealed} "$folder"
	cell -q run secret
	cell health secret
	[ ! -e "$folder/master.key.next" ]
	run -1 cmp -s before/master.key "$folder/master.key"
	run -1 cmp -s before/b.sealed "$folder/b.sealed"
}

@test "a gateway finishes a stored rotation of version 1" {
	name[1]=one
	NODE_NAME=one node_start "gateway = gateway"
	home[1]=$dir cores[1]=$core addresses[1]=CELL_GATEWAY_LISTEN=127.0.0.1:0
	cell gateway >/dev/null
	mesh_down 1
	install -m 600 "$CELL_TOP"/tests/formats/recover-key-1/* "$dir/state/gateway"
	chown --reference="$dir/state/gateway" "$dir"/state/gateway/*
	mesh_again 1
	[ "$(cell gateway trust --all --json | jq -c '[.[] | [.state, .server]] | sort')" = \
		'[["member",true],["removed",false]]' ]
}
