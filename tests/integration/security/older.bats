#!/usr/bin/env bats
# Sealing beside a server whose auth or blob is of an earlier release.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/integration/backup/mesh"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	servers_new 1 2
}
teardown() { mesh_stop; }

# method_hide CELL: its program, with another hash for the method that earlier releases lack
method_hide() {
	local -A protos=([auth]=signer [blob]=blob_peer [collab]=collab [payment]=payment)
	local bytes
	bytes=$(sed -n '/full_name = ".*'"${method:-CheckSealing}"'"/ { n; s/.*0x\(..\)\(..\)\(..\)\(..\)u.*/\\x\4\\x\3\\x\2\\x\1/p; }' \
		"$CELL_BUILD/gen/${protos[$1]}.cell.c")
	perl -0777 -pe "s/${bytes:?}/none/g${unlisted:+; s/\\n(.)$unlisted/\\n\$1\\U$unlisted/gs}" "$CELL_BUILD/cells/$1/$1"
}

# second_runs CELL old|new: server 2 restarts
second_runs() {
	local folder=${home[2]}/run/$1.cell.d
	mesh_down 2
	rm -rf "$folder"
	if [ "$2" = old ]; then
		mkdir "$folder"
		method_hide "$1" >"${home[2]}/$1"
		chmod +x "${home[2]}/$1"
		printf '[cell]\nexec = %s\n' "${home[2]}/$1" >"$folder/old.conf"
	fi
	mesh_again 2
	servers_at 1
}
says_upgrade() {
	local said
	! said=$("$@" 2>&1) || return
	[[ $said == *"@${name[2]} cannot"*'upgrade Cell there'* ]]
}

@test "accounts are not sealed beside an old auth, and health fails if one comes later" {
	second_runs auth old
	until_so 60 says_upgrade cell auth seal on
	[ "$(cell auth seal --json | jq -r .state)" = off ]
	second_runs auth new
	until_so 60 cell -q auth seal on
	# Only the old one may have users.
	cell -q retire auth
	second_runs auth old
	until_so 30 says_upgrade cell health
	second_runs auth new
	until_so 60 cell health security
}

@test "health fails if an auth that ignores the demands for a factor comes later" {
	method=CheckFactors
	until_so 60 cell -q auth factor on
	cell -q auth demand admin
	# Only the old one may have users.
	mesh_down 1
	mesh_again 1
	second_runs auth old
	until_so 30 says_upgrade cell health
	second_runs auth new
	until_so 60 cell health auth
}

@test "health fails beside an auth that lets a program's role give a demanded permission" {
	method=CheckWithheld
	second_runs auth old
	until_so 60 cell -q auth factor on
	until_so 60 cell health auth
	cell -q auth demand items:edit
	until_so 30 says_upgrade cell health
	cell -q auth waive items:edit
	until_so 60 cell health auth
}

@test "an old collab prevents a subject, and fails the health of one that has opened nothing" {
	load "$CELL_TOP/tests/integration/collab/clients"
	second_runs collab old
	local kind='{"program": "talks", "name": "deck", "subject": "customer"}'
	until_so 60 says_upgrade cell call collab Declare "$kind"
	second_runs collab new
	until_so 60 cell call collab Declare "$kind"
	second_runs collab old
	cell -q retire collab
	cell -q run collab
	until_so 30 says_upgrade cell health
	second_runs collab new
	until_so 60 cell health collab
}

@test "a document is taken from an old collab, and the upgrade goes on in good health" {
	load "$CELL_TOP/tests/integration/collab/clients"
	second_runs collab old
	until_so 60 mesh_on 2 put a "$(typed 1 0 a)"
	[ "$(listed a owner)" = "${name[2]}" ]
	[ "$(text_of a) $(listed a owner)" = "a ${name[1]}" ]
	cell logs collab | grep "event=older_node node=${name[2]}"
	cell health collab
}

@test "health warns of an old collab or payment, and passes" {
	warned() { cell health --mesh --json | jq -er 'select(.healthy).warnings | map("\(.cell)@\(.node)") | join(" ")'; }
	for pair in collab:CheckSealing payment:ChargeOffSession; do
		old=${pair%:*} method=${pair#*:} unlisted=${pair#*:}
		second_runs "$old" old
		mesh_on 2 cell -q run "$old"
		until_so 30 prints "$old@${name[2]}" warned
		mesh_on 2 cell -q health "$old" 2>&1 | grep "warning: .*cell retire $old"
		second_runs "$old" new
		mesh_on 2 cell -q run "$old"
		until_so 30 prints '' warned
	done
}

@test "names are not sealed beside an old blob, and health fails if one comes later" {
	declare_as() {
		cell call blob Declare "{\"program\": \"club\", \"name\": \"$1\", \"subject\": \"member\", \"seals_names\": $2}"
	}
	second_runs blob old
	until_so 60 declare_as faces false
	until_so 30 says_upgrade declare_as papers true
	second_runs blob new
	until_so 60 declare_as papers true
	second_runs blob old
	until_so 30 says_upgrade cell health
	until_so 60 declare_as papers true
	second_runs blob new
	until_so 90 cell health blob
}

@test "an address has a sealed permit only when each server can read that" {
	local key='"key": {"program": "club", "bucket": "papers", "name": "7/quokka"}' method=CheckSealedPermits
	shows_name() {
		local url
		url=$(cell call blob cell.blob.v1.Web/Sign "{\"permit\": {$key}}" | jq -er .url) || return
		python3 -c 'import base64, sys; print(b"quokka" in base64.urlsafe_b64decode(sys.argv[1] + "=="))' "${url#*=}"
	}
	second_runs blob old
	until_so 60 cell call blob Declare '{"program": "club", "name": "papers", "subject": "member", "seals_names": true}'
	until_so 30 prints True shows_name
	second_runs blob new
	until_so 30 prints False shows_name
}
