#!/usr/bin/env bats
# `make check-stream` runs this once for each LOG: embedded, raft, kafka and nats.

: "${TRANSFERS:=100000}" "${KILLS:=100}"
load "$CELL_TOP/tests/integration/stream/transfers/story"

@test "balances are exact after all kills, and after a restore" {
	case ${LOG:?} in
	kafka | nats) server_holds "$LOG" ;;
	*) "${LOG}_holds" ;;
	esac
}
