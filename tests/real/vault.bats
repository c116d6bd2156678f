#!/usr/bin/env bats
# Secrets from a real Vault on a loopback port. Its program must be in PATH.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/secret/shop"

setup_file() { shop_build; }
teardown_file() { node_stop; }

setup() {
	local port
	port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
	cd "$BATS_TEST_TMPDIR" || return
	export VAULT_ADDR=http://127.0.0.1:$port VAULT_TOKEN HOME=$PWD
	printf 'disable_mlock = true\nstorage "inmem" {}\nlistener "tcp" {\naddress = "127.0.0.1:%s"\ntls_disable = true\n}\n' \
		"$port" >vault.hcl
	vault server -config=vault.hcl >vault.log 2>&1 3>&- &
	server=$!
	until_so 60 curl -so /dev/null --noproxy '*' "$VAULT_ADDR/v1/sys/health"
	vault operator init -key-shares=1 -key-threshold=1 -format=json >init.json
	VAULT_TOKEN=$(jq -r .root_token init.json)
	unseal
	vault secrets enable -path=secret kv-v2
	vault policy write shop - <<<'path "secret/data/shop" { capabilities = ["read"] }'
	until_so 30 put MARKER-0
	node_start "log = log"
}

teardown() {
	load_stop
	[ -z "${spy:-}" ] || kill "$spy"
	[ -z "${server:-}" ] || { kill "$server" && wait "$server"; }
	node_stop
}

unseal() { vault operator unseal "$(jq -r '.unseal_keys_b64[0]' init.json)"; }
put() { vault kv put secret/shop stripe="$1"; }
health_says() { cell health secret | grep -F -- "$1"; }

# token_give OPTION...
token_give() {
	token=$(vault token create -policy=shop -field=token "$@")
	cell secret vault "$VAULT_ADDR" --every 200ms <<<"$token"
}

shop_start() {
	cell secret set stripe-key --vault secret/shop#stripe --cell shop
	cell -q run "$shop"
}

@test "a value is rotated under load, and neither it nor the token is in a file or a spy" {
	token_give
	shop_start
	cell spy egress >"$dir/spied" 2>&1 3>&- &
	spy=$!
	until_so 10 grep -q fetch_hidden "$dir/spied"
	load_begin
	for i in 1 2 3 4 5; do
		put "MARKER-$i"
		load_sees "MARKER-$i"
	done
	echo "# $(wc -l <"$dir/loaded") calls" >&3
	load_end
	cell health secret
	is_nowhere MARKER "$dir"
	is_nowhere "$token" "$dir"
	grep -F '(secret)' "$dir/spied"
}

@test "a sealed Vault gives a typed error, and running cells go on" {
	token_give
	shop_start
	load_begin
	vault operator seal
	until_so 10 health_says "Vault is sealed"
	shop_asks stripe-key
	run -4 cell call secret get '{"name": "stripe-key"}'
	[[ $output == *"Vault is sealed"* ]]
	cell -q retire secret
	run -4 shop_asks stripe-key
	[[ $output == *"reason 6: Vault is sealed"* ]]
	[ "$(shop_key)" = MARKER-0 ]
	unseal
	until_so 30 put MARKER-1
	load_sees MARKER-1
	load_end
	until_so 10 cell health secret
}

@test "a token is renewed, and health tells of one that ends" {
	token_give -period=4s
	shop_start
	# This one is made later, and is not renewed.
	witness=$(vault token create -policy=shop -field=token -ttl=6s)
	until_so 30 eval "! vault token lookup $witness"
	put MARKER-1
	until_so 10 prints MARKER-1 shop_key
	cell health secret

	token_give -ttl=4s -explicit-max-ttl=8s
	until_so 30 health_says "cannot be renewed"
	until_so 30 health_says "Vault refuses the token"
	[ "$(shop_key)" = MARKER-1 ]
	run -8 cell health secret
	advice_follow "$output" <<<"$(vault token create -policy=shop -field=token)"
	until_so 10 cell health secret
}

@test "a wrong token or place changes nothing" {
	run ! cell secret set stripe-key --vault secret/shop#stripe
	[[ $output == *"this node has no Vault"* ]]
	run ! cell secret vault "$VAULT_ADDR" <<<wrong
	[ ! -e "$CELL_RUNDIR/secret.cell.d/vault.conf" ]
	token_give
	shop_start
	run ! cell secret set stripe-key --vault secret/shop#other
	[[ $output == *"no such field"* ]]
	run ! cell secret set stripe-key --vault secret/bank#stripe
	[[ $output == *"its policy forbids"* ]]
	run ! cell secret vault --off
	shop_asks stripe-key | grep MARKER-0
	cell secret remove stripe-key
	cell secret vault --off
	[ ! -e "$CELL_RUNDIR/secret.cell.d/vault.conf" ]
}

@test "two slashes end a mount that has a slash, and /data in a path gets a hint" {
	vault secrets enable -path=team/kv kv-v2
	until_so 30 vault kv put team/kv/shop stripe=nested
	cell secret vault "$VAULT_ADDR" <<<"$VAULT_TOKEN"
	run ! cell secret set stripe-key --vault secret/data/shop#stripe
	[[ $output == *"without /data"* ]]
	cell secret set stripe-key --vault team/kv//shop#stripe --cell shop
	cell -q run "$shop"
	[ "$(shop_key)" = nested ]
}
