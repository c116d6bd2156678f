#!/usr/bin/env bats
# A member's copy of the replicated topics is missing, damaged, or does not fit its log.

load stream
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	compile_setup
	mesh_start 3
	consensus_start 3
}
teardown() {
	[ ${#frozen[@]} -eq 0 ] || kill -CONT "${frozen[@]}"
	[ -n "$BATS_TEST_COMPLETED" ] || for n in "${!cores[@]}"; do mesh_on "$n" report; done
	mesh_stop
}

report() { cell health || true; cell logs -n 8 stream || true; }
has_logged() { [[ $(mesh_on "$1" cell logs stream) == *"event=$2"* ]]; }
end_on() { mesh_on "$1" cell stream topics orders --json 2>/dev/null | jq -r '.topics[0].end'; }
# all_have COUNT
all_have() { for n in 1 2 3; do until_so 60 prints "$1" end_on "$n"; done; }
topic_declare() { cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'; }
topic_start() {
	topic_declare
	all_have 0
}

# publish I COUNT: each message is an entry of the log
publish() { for id in $(seq "$2"); do mesh_on "$1" cell -q stream publish orders "{\"id\": $id}"; done; }
# publish_large COUNT: 40 of them are more than one step of 32 MiB. The log forgets after two.
publish_large() { printf '{"a": "%900000s"}\n' $(seq "$1") | cell stream publish orders; }
has_forgotten() { consensus_log "$1" stream '.first > 10'; }
log_leader() { consensus_log "$1" stream '.leader[4:5] | tonumber'; }

# stop CELL I...
stop() {
	for n in "${@:2}"; do mesh_on "$n" cell -q disable "$1"; done
	for n in "${@:2}"; do until_so 60 prints "" mesh_on "$n" node_pids "$1"; done
}
# start CELL I...
start() {
	for n in "${@:2}"; do mesh_on "$n" cell -q enable "$1"; done
	for n in "${@:2}"; do until_so 60 mesh_on "$n" runs "$1"; done
}
runs() { cell -q run "$1" 2>/dev/null || node_pids "$1" | grep -q .; }

# logs_save I..., logs_restore I...: only the files of consensus
logs_save() {
	stop consensus "$@"
	for n; do cp -a --sparse=always "${home[n]}/state/consensus" "${home[n]}/older"; done
	start consensus "$@"
	consensus_wait 3
}
logs_restore() {
	stop consensus "$@"
	for n; do
		rm -r "${home[n]}/state/consensus"
		mv "${home[n]}/older" "${home[n]}/state/consensus"
	done
	start consensus "$@"
}

# follow_advice I TEXT: the health has TEXT, and advises to drop the log
follow_advice() {
	local advice
	until_so 30 mesh_on "$1" health_has "$2"
	advice=$(until_so 30 advice_on "$1")
	# shellcheck disable=SC2086 # a command
	mesh_on "$1" $advice
}
lost_folder() { mesh_on "$1" cell health stream 2>&1 | grep -om1 '/[^ ]*/raft\.lost\.[0-9]*'; }
advice_on() { mesh_on "$1" cell health stream 2>&1 | grep -om1 'cell consensus drop [0-9][0-9]*'; }

@test "a damaged copy is set aside, and another member's takes its place" {
	topic_start
	publish 1 2
	stop stream 1
	yes | head -c 65536 >"${home[1]}/state/stream/raft/data.mdb"
	start stream 1
	until_so 30 prints 2 end_on 1
	[ -e "${home[1]}/state/stream/raft.old/data.mdb" ]
	until_so 30 mesh_on 1 is_healthy
}

@test "copies that are all killed before they write their files get each message from the log" {
	topic_start
	publish 1 5
	mesh_kill 1 2 3
	for n in 1 2 3; do mesh_again $n; done
	start consensus 1 2 3
	start stream 1 2 3
	all_have 5
	[ "$(cell stream tail orders -n 99 --json | jq .value.id | xargs)" = '1 2 3 4 5' ]
}

@test "a copy that is ahead of its log skips no message when the cluster goes on" {
	topic_start
	stop stream 3
	logs_save 1 2 3
	until_so 60 publish 1 1
	publish 1 20
	logs_restore 1 2 3
	start stream 3
	until_so 60 prints 0 end_on 3
	until_so 60 mesh_on 3 cell -q stream publish orders '{"id": 100}'
	publish 3 30
	all_have "$(end_on 3)"
	for n in 1 2; do
		[ "$(mesh_on $n cell stream tail orders -n 99 --json | jq .value.id | head -1)" = 100 ]
	done
	[ -d "$(until_so 30 lost_folder 1)" ]
}

@test "so does one that returns when the log has grown past it" {
	topic_start
	stop stream 2 3
	logs_save 1 2 3
	until_so 60 publish 1 1
	publish 1 4
	stop stream 1
	logs_restore 1 2 3
	start stream 2 3
	until_so 60 mesh_on 3 cell -q stream publish orders '{"id": 100}'
	publish 3 30
	start stream 1
	all_have "$(end_on 3)"
	[ "$(mesh_on 1 cell stream tail orders -n 99 --json | jq .value.id | head -1)" = 100 ]
	[ -d "$(until_so 30 lost_folder 1)" ]
}

@test "a log that began with a copy does not take a later copy for it" {
	topic_start
	publish 1 2
	log_drop
	publish 1 3
	all_have 5
	logs_save 1 2 3
	log_drop
	all_have 5
	stop stream 1 2 3
	logs_restore 1 2 3
	start stream 1 2 3
	until_so 60 advice_follow_any "the log began with another copy"
	# The next log has the number of the lost one, so the copies are ahead of it.
	until_so 60 advice_follow_any "entries that the log has lost"
	all_have 5
}
log_drop() { until_so 30 cell -q consensus drop "$(until_so 30 consensus_log 1 stream .log)"; }
advice_follow_any() {
	for n in 1 2 3; do
		mesh_on $n health_has "$1" || continue
		follow_advice $n "$1"
		return
	done
	return 1
}

@test "a new log waits for all members, and begins with the newest copy" {
	topic_start
	publish 1 2
	all_have 2
	stop stream 1 2
	until_so 60 publish 3 1
	count=$(end_on 3)
	stop stream 3
	log_drop
	start stream 1 2
	until_so 30 mesh_on 1 health_has "${name[3]} may have a newer copy"
	run -4 mesh_on 2 cell stream publish orders '{}'
	start stream 3
	all_have "$count"
	[[ $(mesh_on 2 cell health stream 2>&1) != *'takes no messages'* ]]
	for n in 1 2 3; do until_so 30 mesh_on $n is_healthy; done
}

@test "the advice about a member that never answers lets a new log begin" {
	topic_start
	publish 1 2
	all_have 2
	mesh_kill 3
	mesh_on 1 log_drop
	until_so 60 mesh_on 1 health_has "or lose it with: cell consensus remove ${name[3]}"
	until_so 30 mesh_on 1 cell consensus remove "${name[3]}"
	for n in 1 2; do until_so 60 prints 2 end_on $n; done
}

@test "members without a copy begin no empty log while another has one" {
	topic_start
	publish 1 2
	all_have 2
	stop stream 1 2 3
	rm -r "${home[1]}/state/stream/raft" "${home[2]}/state/stream/raft"
	log_drop
	mesh_on 3 cell -q enable stream
	start stream 1 2
	all_have 2
}

# sole_copy_lose: node 3 has two messages, and returns to a new log that has three others
sole_copy_lose() {
	topic_start
	publish 1 2
	all_have 2
	stop stream 1 2 3
	rm -r "${home[1]}/state/stream/raft" "${home[2]}/state/stream/raft"
	log_drop
	start stream 1 2
	until_so 60 publish 1 1
	publish 1 2
	start stream 3
	until_so 30 mesh_on 3 health_has "the cluster lacks messages"
}

@test "health names a copy whose messages a new log lacks, until its owner removes it" {
	sole_copy_lose
	all_have "$(end_on 1)"
	stop stream 3
	start stream 3
	rm -r "$(until_so 30 lost_folder 3)"
	for n in 1 2 3; do until_so 30 mesh_on $n is_healthy; done
}

@test "a removed member reports a loss only if its copy has messages that the cluster lacks" {
	topic_start
	publish 1 2
	all_have 2
	until_so 30 consensus_on 1 -q remove "${name[3]}"
	until_so 60 prints 2 end_on 3
	stop stream 3
	start stream 3
	until_so 60 prints 2 end_on 3
	until_so 30 mesh_on 3 is_healthy
	run ! has_logged 3 copy_kept

	stop stream 1 2 3
	rm -r "${home[1]}/state/stream/raft" "${home[2]}/state/stream/raft"
	mesh_on 1 log_drop
	start stream 1 2
	until_so 60 publish 1 1
	publish 1 2
	start stream 3
	until_so 30 mesh_on 3 health_has "lacks messages that are in ${home[3]}/state/stream/raft;"
	rm -r "${home[3]}/state/stream/raft"
	until_so 30 mesh_on 3 is_healthy
	until_so 30 consensus_on 1 -q add "${name[3]}"
	consensus_wait 3
	all_have "$(end_on 1)"
	until_so 30 test -d "${home[3]}/state/stream/raft"
	until_so 30 mesh_on 3 is_healthy
}

@test "a member that is reset reports no loss" {
	topic_start
	publish 1 2
	all_have 2
	until_so 30 consensus_on 3 -q reset
	# A node that was no member for a moment follows the log again at its next call.
	until_so 60 eval 'end_on 3 && has_logged 3 copy_set_aside'
	all_have 2
	until_so 20 test -d "${home[3]}/state/stream/raft.old"
	until_so 30 mesh_on 3 is_healthy
}

@test "a copy with lost messages can begin the next log" {
	sole_copy_lose
	folder=$(lost_folder 3)
	stop stream 1 2 3
	for n in 1 2 3; do mv "${home[n]}/state/stream/raft" "${home[n]}/newer"; done
	# Another member may have set the same messages aside.
	cp -a "$folder" "${home[1]}/state/stream/"
	mv "$folder" "${home[3]}/state/stream/raft"
	log_drop
	start stream 3 1 2
	all_have 2
	for n in 1 2 3; do until_so 30 mesh_on $n is_healthy; done
}

@test "copies that are all ahead of their log refuse, and the advice keeps their messages" {
	topic_start
	logs_save 1 2 3
	until_so 60 publish 1 1
	publish 1 20
	count=$(end_on 1)
	all_have "$count"
	logs_restore 1 2 3
	for n in 2 3; do until_so 30 mesh_on $n health_has "entries that the log has lost"; done
	follow_advice 1 "entries that the log has lost"
	all_have "$count"
	publish 2 1
	all_have $((count + 1))
}

@test "topics that a recovery has lost are not taken for empty" {
	topic_start
	consensus_place stream 1
	holder=$(log_leader 1)
	survivor=$((holder % 3 + 1))
	until_so 60 publish "$holder" 1
	mesh_kill "$holder" $((survivor % 3 + 1))
	until_so 30 consensus_on "$survivor" recover
	until_so 30 mesh_on "$survivor" consensus_has 1
	run -4 mesh_on "$survivor" cell stream publish orders '{}'
	follow_advice "$survivor" "were lost when the cluster was recovered"
	until_so 30 mesh_on "$survivor" cell stream publish orders '{}'
}

@test "the log is trimmed although consensus has restarted" {
	topic_start
	publish_large 40
	all_have 40
	stop consensus 1 2 3
	start consensus 1 2 3
	all_have 40
	publish_large 40
	all_have 80
	for n in 2 3; do until_so 30 has_forgotten $n; done
}

@test "a copy that has all messages is not fetched when its log needs a snapshot" {
	topic_start
	logs_save 1
	publish_large 80
	all_have 80
	for n in 2 3; do until_so 30 has_forgotten $n; done
	logs_restore 1
	until_so 60 has_forgotten 1
	publish 2 1
	all_have 81
	run ! has_logged 1 copy_fetched
}

@test "a member gives up a sender that hangs, and fetches the copy of another" {
	topic_start
	publish_large 80
	all_have 80
	until_so 30 has_forgotten 1
	stop stream 1 2 3
	rm -r "${home[1]}/state/stream/raft"
	start stream 1
	until_so 30 mesh_on 1 health_has "fetching a copy"
	stop stream 1
	[ ! -e "${home[1]}/state/stream/raft.new" ]

	for n in 2 3; do mesh_on $n watchdog_stop; done
	start stream 2 3
	for n in 2 3; do until_so 60 prints 80 end_on $n; done
	for n in 2 3; do frozen[n]=$(mesh_on $n node_pids stream); done
	kill -STOP "${frozen[@]}"
	start stream 1
	silent=$(until_so 60 silent_node)
	kill -CONT "${frozen[5 - silent]}"
	until_so 20 prints 80 end_on 1
}
watchdog_stop() {
	mkdir -p "$CELL_RUNDIR/stream.cell.d"
	printf '[cell]\nwatchdog = none\n' >"$CELL_RUNDIR/stream.cell.d/patient.conf"
}
silent_node() { mesh_on 1 cell health stream 2>&1 | grep -oPm1 'node\K[23](?=\S* has sent nothing)'; }

@test "a member that missed the call for the first topic gets a copy" {
	stop stream 1
	topic_declare
	until_so 60 publish 3 1
	for n in 2 3; do until_so 60 has_logged $n "member_not_woken node=${name[1]}"; done
	mesh_on 1 cell -q enable stream
	until_so 60 test -d "${home[1]}/state/stream/raft"
}

@test "a leader that drains hands the lead over first" {
	topic_start
	build billing 'replicate = "raft"' 'timeout = "10m"'
	until_so 30 consensus_log 1 stream '.voters == 3'
	leader=$(log_leader 1)
	other=$((leader % 3 + 1))
	mesh_on "$leader" cell -q run "$PWD/billing.cell"
	# This handler keeps stream from ending.
	mesh_on "$leader" cell stream publish orders '{"id": 1, "mood": "HANGS"}'
	until_so 60 prints 1 mesh_on "$leader" attempts 1
	[ "$(log_leader "$other")" = "$leader" ]
	pid=$(mesh_on "$leader" node_pids stream)
	mesh_begin "$leader" cell -q retire stream
	until_so 30 consensus_log "$other" stream ".leader != \"${name[leader]}\""
	kill -0 "$pid"
	touch "${home[leader]}/state/billing/released"
	mesh_await "$begun"
}
