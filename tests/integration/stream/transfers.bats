#!/usr/bin/env bats
# A short run. `make check-stream` has the full size, and also Raft and Kafka.

load "$CELL_TOP/tests/integration/stream/transfers/story"

@test "balances are exact on the embedded log" { embedded_holds; }
@test "balances are exact on NATS" { server_holds nats; }
