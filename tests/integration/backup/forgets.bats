#!/usr/bin/env bats
# With a continuous backup, a forget has finished only when the saved key file has it.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 2))}

load mesh

setup_file() { shop_build "$BATS_TEST_DIRNAME/customers.c"; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
}
teardown() { mesh_stop; }

# still_held: the forgotten subjects whose keys the saved file has
still_held() { cell security restore --still-held saves/personal-*.keys; }
has_round() { [ "$(jq .rounds saves/continuous-*.json)" -gt 0 ]; }

@test "a forget on any server replaces the key file, or says that it has not" {
	servers_new 1 2
	cell -q secret set shop-key --cell shop <<<sesame
	cell -q db shards 1
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q deploy "${home[1]}/shop"
	for id in 7 8 9 10; do
		until_so 60 web 1 /sales --json "{\"id\": $id}"
	done
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 has_round
	cell -q security forget --yes shop/customer:7
	[ "$(still_held)" = '' ]
	mesh_on 2 cell -q security forget --yes shop/customer:8
	[ "$(still_held)" = '' ]

	keys=(saves/personal-*.keys)
	mv "${keys[0]}" aside
	mkdir "${keys[0]}"
	run -4 cell security forget --yes shop/customer:9
	[[ $output == *"Not finished:"*"a restore would undo this forget"* ]]
	run ! cell health security
	rmdir "${keys[0]}"
	until_so 120 cell health security
	[ "$(still_held)" = '' ]

	# A program gets 0, because the key is destroyed. So health must tell.
	mv "${keys[0]}" aside
	mkdir "${keys[0]}"
	cell call -t 60s shop leave '{"id": 10}'
	run -8 cell health --mesh
	[[ $output == *security*forget* ]]
	rmdir "${keys[0]}"
	until_so 120 cell health --mesh security
	[ "$(still_held)" = '' ]
}
