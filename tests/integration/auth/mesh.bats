#!/usr/bin/env bats
# The cell auth in a mesh.

load club
load "$CELL_TOP/tests/lib/replicas"

setup_file() { club_build; }
setup() { skip_if_sanitized; }
teardown() { mesh_stop; }

@test "in a cluster a token is good on every node, also when its own, the leader, dies" {
	replicas_start 3 3
	mesh_on 1 cell -q run auth
	[ "$(db_on 1 tables --json | jq -r '[.[].mode] | unique[]')" = raft ]
	first=$(replicas_leader)
	second=$((first % 3 + 1)) third=$(((first + 1) % 3 + 1))
	mesh_on "$first" club_run
	mesh_on "$second" club_run
	token=$(mesh_on "$first" token_of 7)
	mesh_on "$second" trade "$token"
	mesh_kill "$first"
	ticket=$(mesh_on "$second" trade "$token")
	other=$(mesh_on "$third" trade "$token")
	[ "$(claim "$other" user)" = club:7 ]
	mesh_on "$third" trade "$(mesh_on "$second" token_of 8)"
	mesh_on "$second" ban 7
	refuses 'has ended' mesh_on "$second" renew "$ticket"
	until_so 10 refuses 'has ended' mesh_on "$third" renew "$other"
	refuses 'was revoked' mesh_on "$third" trade "$token"
}

@test "local tables move into a new cluster, as the manual says, and their tokens stay good" {
	replicas_start 0 2
	mesh_on 1 club_run
	token=$(mesh_on 1 token_of 7)
	consensus_start 1
	refuses 'key is unknown' mesh_on 2 trade "$token"
	until_so 30 refuses 'other nodes use raft tables' mesh_on 1 cell health auth
	for t in users roles sessions signing_keys revoked \
		auth_profiles auth_session_profiles auth_links auth_signup auth_factors; do
		db_on 1 -q replicate auth/$t --to raft
	done
	until_so 30 refuses 'cell retire auth' mesh_on 1 cell health auth
	mesh_on 1 cell -q retire auth
	mesh_on 2 trade "$token"
	mesh_on 2 trade "$(mesh_on 1 token_of 8)"
}

@test "with local tables a revocation still reaches a node, also after a partition" {
	# shellcheck disable=SC2034 # for mesh_start
	mesh_apart=unrecorded
	mesh_start 2
	mesh_on 1 club_run
	mesh_on 2 club_run
	token=$(mesh_on 1 token_of 7) late=$(mesh_on 1 token_of 8)
	refuses 'needs shared tables' mesh_on 2 trade "$token"
	ticket=$(mesh_on 1 trade "$token")
	mesh_on 2 ban 7
	until_so 10 refuses 'was revoked' mesh_on 1 trade "$token"
	refuses 'has ended' mesh_on 1 renew "$ticket"

	mesh_between 1 2 cut
	mesh_on 2 ban 8
	mesh_on 1 trade "$late"
	mesh_between 1 2 heal
	until_so 60 refuses 'was revoked' mesh_on 1 trade "$late"
	until_so 30 mesh_on 2 cell health auth
}

@test "the owner of another node can neither trade, issue nor revoke" {
	mesh_start 2
	cell -q run auth
	for method in Tickets.Trade Tickets.Impersonate Issuer.Hash Issuer.Issue Peers.Revoke; do
		run -5 mesh_on 1 cell call "auth@${name[2]}" "$method"
	done
}

@test "each door asks an auth::handler on another node, and hears of its revocations" {
	replicas_start 3 3
	for n in 1 2 3; do mesh_on $n auth_conf '[issue]\nfeeds = editor'; done
	MANIFEST='[uses]\nauth = issue\n[serves]\nremote = */*' mesh_on 1 http_build feeds "$BATS_TEST_DIRNAME/handler/feeds.c"
	mesh_on 1 cell -q deploy "$dir/feeds"
	code() { url=$(cell http address) http_code /feeds/me -H 'X-Auth-Token: key-ada'; }
	for n in 1 2 3; do
		until_so 60 mesh_on $n cell -q http add feeds
		until_so 60 prints 200 mesh_on $n code
	done
	mesh_on 1 cell call feeds ban '{"isBanned": true, "revokes": true}'
	for n in 1 2 3; do until_so 20 prints 401 mesh_on $n code; done
}
