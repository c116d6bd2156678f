#!/usr/bin/env bats
# A customer with a login, a row and a file, on three servers.
# shellcheck disable=SC2154 # the helpers set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

load club
load "$CELL_TOP/tests/integration/backup/mesh"

setup_file() {
	club_build "s/db::table,/db::table(replicate = \"raft\"),/
		s/db::table(\"visit\"/&, replicate = \"raft\"/
		\$r $CELL_TOP/tests/integration/security/papers.c"
}
teardown_file() { node_stop; }
setup() { skip_if_sanitized; }
teardown() { mesh_stop; }

marked() { grep -rliF -D skip quokka "$@"; }
login() {
	cell -q http add auth >/dev/null
	url=$(cell http address) http_code /auth/login -d username=quokka@example.org -d password=correct-horse
}

@test "no file has her address or her file's name, and she stays forgotten after a restore" {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
	cell -q auth seal on
	cp -r "$BATS_FILE_TMPDIR/club" "${home[1]}"
	cell -q deploy "${home[1]}/club" --instances 3
	cell -q auth add 7 <<<correct-horse
	cell -q auth email 7 quokka@example.org
	enrol 7 quokka
	club FilePaper 7/quokka.pdf
	club FilePaper 8/other.pdf
	[ "$(mesh_on 2 login)" = 200 ]
	[[ $(mesh_on 3 club ReadPaper 7/quokka.pdf) == *'7/quokka.pdf: text'* ]]
	until_so 60 cell -q backup --mesh mesh.tar
	run -1 marked "${home[@]}" mesh.tar

	mesh_on 2 cell security forget --yes --account club/member:7
	until_so 60 cell -q backup --mesh later.tar
	run -1 marked "${home[@]}"
	servers_lose 1 2 3
	servers_new 4 5 6
	cell restore mesh.tar
	for node in 4 5 6; do
		until_so 60 prints 401 mesh_on $node login
	done
	[ "$(cell blob list --json club/papers | jq -r '.objects[].name')" = 8/other.pdf ]
	until_so 60 prints '' cell db scan auth/users --json
	run -1 marked "${home[@]}"
}
