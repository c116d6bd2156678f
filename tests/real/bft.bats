#!/usr/bin/env bats
# Four meshes with real CometBFT, under faults: cell-bft(8). KILLS and SEED choose the kills.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/bft"

setup() {
	local i
	cd "$BATS_TEST_TMPDIR" || return
	mesh_switch
	for i in 1 2 3 4; do
		mesh_up "$i"
	done
	ledger_found 1 2 3 4
}
teardown() {
	local i
	for i in "${!cores[@]}"; do
		[ -n "${BATS_TEST_COMPLETED:-}" ] || mesh_on "$i" cell logs -n 15 bft || true
	done
	mesh_stop
}

bft() { mesh_on "$1" cell -q bft "${@:2}"; }

# wall add|del I J...: no packet passes between I and these
wall() {
	local j
	for j in "${@:3}"; do
		ip -n "$switch-$2" route "$1" blackhole "${ip[j]}"
		ip -n "$switch-$j" route "$1" blackhole "${ip[$2]}"
	done
}

# pays TO: pay a credit again and again, until the file `stop` exists. Prints each reference.
pays() {
	local n=0
	until [ -e stop ]; do
		if cell -q bft transfer "$1" 1 "$BASHPID-$n" 2>/dev/null; then
			echo "$BASHPID-$((n++))"
		else
			sleep 0.3
		fi
	done
	until_so 180 cell -q bft transfer "$1" 1 "$BASHPID-$n" 2>/dev/null
	echo "$BASHPID-$n"
}

# kills I NAME: kill -9 of that process of node I
kills() {
	ps -o pid=,comm= -p "$(mesh_pids "$1" | paste -sd ,)" |
		awk -v name="$2" '$2 == name { print $1 }' | xargs kill -9 2>/dev/null
}

@test "with one dead the others agree, and its backup takes over with a new key" {
	bft 4 transfer m1 10 before
	run -0 bft 1 payment m4 before --json
	[ "$(jq .amount <<<"$output")" -eq 10 ]
	run ! bft 2 put m1/price 0
	[[ $output == *"another member's name"* ]]
	mesh_on 4 cell -q backup four.tar
	run ! grep -e /validator -e priv_validator < <(tar -tf four.tar)
	until_so 90 bft 4 transfer m1 20 after
	mesh_kill 4
	bft 1 put note three
	[ "$(bft 3 get note)" = three ]
	until_so 60 ledger_agrees 1 2 3
	until_so 90 prints '[true,true,true,false]' ledger_says 1 '[.members[].is_voting]'
	mesh_on 1 cell health bft
	run mesh_on 1 cell health --mesh --redundancy
	[[ $output == *'halts if it loses a validator'* ]]

	mesh_up 5
	mesh_down 5
	rm -r "${home[5]}/state"
	mesh_on 5 cell -q restore four.tar
	mesh_again 5
	ledger_await restored 5
	run -8 mesh_on 5 cell health bft
	[[ $output == *'cell bft takeover'* ]]
	run -4 bft 5 transfer m1 1 drill
	ledger_install 5
	bft 5 takeover "${ip[5]}:26656"
	[ "$(bft 5 transfer m1 20 after --json | jq .is_repeat)" = true ]
	bft 5 put note four

	# Each block now needs the new key.
	mesh_kill 3
	bft 1 put note five
	rm -r "${home[3]}"/state/bft.shipped/ledgers/*/{blocks,store}
	mesh_again 3
	mesh_down 5
	mesh_again 4
	ledger_await replaced 4
	bft 4 leave
	mesh_again 5
	until_so 120 ledger_agrees 1 2 3 5
	[ "$(ledger_says 1 '.members[3] | [.credits, .double_signed]')" = '[970,0]' ]
}

@test "with one run twice under the same key, the others agree and name it" {
	local payers=()
	mesh_up 5
	mesh_down 4
	mesh_down 5
	cp -a "${home[4]}/state/bft.shipped" "${home[5]}/state"
	printf %s "${ip[5]}:26656" >"${home[5]}/state/bft.shipped/validator/listen"
	# A peer takes one connection for each member.
	wall add 4 3
	wall add 5 1 2
	mesh_again 4
	mesh_again 5
	mesh_begin 4 pays m1 >paid1
	payers+=("$begun")
	mesh_begin 5 pays m2 >paid2
	payers+=("$begun")
	until_so 400 prints true ledger_says 1 '.members[3].double_signed > 0'
	touch stop
	mesh_await "${payers[@]}"
	until_so 60 ledger_agrees 1 2 3
	one=$(wc -l <paid1) two=$(wc -l <paid2)
	until_so 60 prints "[$((1000 + one)),$((1000 + two)),1000,$((1000 - one - two))]" \
		ledger_says 3 '[.members[].credits]'
	until_so 60 prints true ledger_says 4 '.problem | contains("signed twice")'
	mesh_down 5
	bft 4 takeover "${ip[4]}:26656"
	until_so 60 mesh_on 4 cell health bft
}

@test "a split of two and two halts, says so, and heals" {
	bft 1 put note old
	[ "$(bft 3 get note)" = old ]
	wall add 1 3 4
	wall add 2 3 4
	run -4 bft 1 transfer m2 5 split
	[[ $output == *'outcome is unknown'*halted* ]]
	ledger_await halted 1 2 3 4
	run -8 mesh_on 3 cell health bft
	[[ $output == *'3 of 4 validators'* ]]
	run -4 bft 3 put note new
	run -4 bft 3 get note
	[ "$(bft 3 get --stale note)" = old ]
	[ "$(ledger_says 1 '.members[0].credits')" -eq 1000 ]
	wall del 1 3 4
	wall del 2 3 4
	ledger_await running 1 2 3 4
	bft 1 transfer m2 5 split
	until_so 60 ledger_agrees 1 2 3 4
	[ "$(ledger_says 4 '[.members[].credits]')" = '[995,1005,1000,1000]' ]
	mesh_on 3 cell health bft
}

@test "after many kills the hashes are equal, and each transfer has paid once" {
	local i n height payers=()
	RANDOM=${SEED:-1}
	for i in 1 2 3 4; do
		mesh_begin "$i" pays "m$((i % 4 + 1))" >"paid$i"
		payers+=("$begun")
	done
	for ((n = 0; n < ${KILLS:-100}; n++)); do
		i=$((RANDOM % 4 + 1))
		case $((RANDOM % 3)) in
		0) until_so 90 kills "$i" cometbft ;;
		1) until_so 90 mesh_on "$i" node_kill bft 2>/dev/null ;;
		2)
			mesh_kill "$i"
			mesh_again "$i"
			;;
		esac
		# Every second kill comes while another validator is still down.
		((n % 2)) || continue
		ledger_await running "$i"
		height=$(ledger_says "$i" .height)
		until_so 180 prints true ledger_says "$i" ".height > $height"
	done
	touch stop
	mesh_await "${payers[@]}"
	until_so 120 ledger_agrees 1 2 3 4
	for i in 1 2 3 4; do
		n=$((1000 - $(wc -l <"paid$i") + $(wc -l <"paid$(((i + 2) % 4 + 1))")))
		[ "$(ledger_says "$i" ".members[$i - 1] | [.credits, .double_signed]")" = "[$n,0]" ]
	done
	[ "$(ledger_says 1 '[.members[].credits] | add')" -eq 4000 ]
	echo "# ${KILLS:-100} kills, $(cat paid? | wc -l) transfers, height $(ledger_says 1 .height)" >&3
}
