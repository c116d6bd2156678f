#!/usr/bin/env bats
# cell restore --objects finds objects in the changes of a continuous backup.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 2))}

load mesh
load ../s3/server

setup_file() { shop_build "$BATS_TEST_DIRNAME/customers.c"; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
	s3_start
	servers_new 1
	cell -q secret set shop-key --cell shop <<<sesame
	cell -q secret set s3 --cell blob <<<ada:sesame
	cell -q db shards 1
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q deploy "${home[1]}/shop"
	until_so 60 web 1 /key
	saves=$s3/bucket/saves
}
teardown() {
	s3_stop
	mesh_stop
}

sell() { web 1 /sales --json "{\"id\": $1}"; }
shipped_since() { [ "$(jq .last_ms "$saves"/continuous-*.json)" -gt $(($1 + 1000)) ]; }
shipped_now() { until_so 120 shipped_since "$(date +%s%3N)"; }
files_lose() { rm "${home[1]}"/state/blob.shipped/contents/*/*; }
has_invoices() { for id; do [ "$(cell blob get shop/invoices "$id")" = "$id@example.org" ] || return; done; }

@test "objects come from the full backup and its rounds, on a disk and on S3" {
	sell 1
	cell -q backup --mesh --every 1d --continuous --secret s3 "$bucket/saves"
	until_so 120 compgen -G "$saves/continuous-*.json"
	sell 2
	shipped_now
	sell 3
	shipped_now
	cell -q backup --every 0
	cp -r "$saves" copied

	files_lose
	[ "$(cell -q restore --objects --json copied | jq -c '[.restored, .missing]')" = '[3,0]' ]
	has_invoices 1 2 3
	files_lose
	cell restore --objects --secret s3 "$bucket/saves"
	has_invoices 1 2 3

	files_lose
	run -8 cell restore --objects copied/*.tar
	[[ $output == *'lacks 2 '*'folder'* ]]
	run -2 cell restore --objects copied/changes-*/00000001.tar
	[[ $output == *'folder of the backups to `cell restore --objects`'* ]]
	mkdir empty
	run -3 cell restore --objects empty

	# A damaged round does not hide the earlier ones.
	rounds=(copied/changes-*/*.tar)
	for round in "${rounds[@]}"; do
		! tar -xOf "$round" nodes | tar -ixO | grep -aq 3@example.org || : >"$round"
	done
	files_lose
	run -8 cell restore --objects copied
	[[ $output == *'warning: '*changes-*'restored: 2'*shop/invoices/3* ]]
	has_invoices 1 2
}
