# The benchmarks: `make bench`, `make bench BENCH=--full`, `make bench-cellc`,
# `make bench-consensus`, `make bench-clients`, `make bench-registry`, `make bench-dht`,
# `make bench-replicas`, `make bench-http`, `make bench-proxy`, `make bench-conduit`, `make bench-scale`,
# `make bench-streams`, `make bench-app`, `make bench-check`. Nothing else builds them.
#
# A peer whose library is missing is not built; the driver then names the package.

ifneq ($(filter bench bench-%,$(MAKECMDGOALS)),)

BENCH_OUT := $(O)/tests/bench
BENCH_GEN := $(BENCH_OUT)/gen
BENCH_OBJ := $(O)/obj/tests/bench

BENCH_CPPFLAGS := $(CELL_CPPFLAGS) -Itests/bench -I$(BENCH_GEN)
BENCH_CXXFLAGS := -std=gnu++17 -O2 -g -Wall -Wextra

# name,pkg-config names: the name, if all of them are there
bench_if = $(shell pkg-config --exists $(2) 2>/dev/null && echo $(1))
# name,header
bench_if_header = $(shell printf '\043include <%s>\n' $(2) | \
	$(CC) -E - >/dev/null 2>&1 && echo $(1))

# name,Cargo.toml: the name, if cargo is there and not older than its rust-version
bench_if_cargo = $(shell have=$$(cargo --version 2>/dev/null) && \
	{ sed -n 's/^rust-version = "\(.*\)"/cargo \1/p' $(2); echo "$$have"; } | sort -CV && echo $(1))

# name,go.mod: the same for go
bench_if_go = $(shell have=$$(go env GOVERSION 2>/dev/null) && \
	{ sed -n 's/^go /go/p' $(2); echo "$$have"; } | sort -CV && echo $(1))

# With a table: they share table.c as well.
BENCH_TABLES := celldb disk $(call bench_if,sqlite,sqlite3) $(call bench_if,redis,hiredis) \
	$(call bench_if,postgres,libpq)
BENCH_C := cell floor link mesh ring tls unix $(call bench_if,zmq,libzmq) $(call bench_if,sdbus,libsystemd) \
	$(call bench_if,nats,libnats) $(call bench_if_header,nng,nng/nng.h) $(BENCH_TABLES)
BENCH_RUST := $(call bench_if_cargo,iceoryx2,tests/bench/iceoryx2/Cargo.toml)
BENCH_CC := $(call bench_if,capnp,capnp-rpc) $(call bench_if,grpc,grpc++ protobuf)

BENCH_CFLAGS_zmq := $(call pkg_cflags,libzmq)
BENCH_LIBS_zmq := $(call pkg_libs,libzmq)
BENCH_CFLAGS_sdbus := $(call pkg_cflags,libsystemd)
BENCH_LIBS_sdbus := $(call pkg_libs,libsystemd)
BENCH_CFLAGS_nats := $(call pkg_cflags,libnats)
BENCH_LIBS_nats := $(call pkg_libs,libnats)
BENCH_CFLAGS_link := -Icells
BENCH_LIBS_link = $(gateway_ALL_LIBS)
BENCH_LIBS_tls := $(call pkg_libs,gnutls)
BENCH_LIBS_sqlite := $(call pkg_libs,sqlite3) -pthread
BENCH_CFLAGS_redis := $(call pkg_cflags,hiredis)
BENCH_LIBS_redis := $(call pkg_libs,hiredis)
BENCH_CFLAGS_postgres := $(call pkg_cflags,libpq)
BENCH_LIBS_postgres := $(call pkg_libs,libpq)
BENCH_LIBS_iceoryx2 := -pthread -lm -ldl
BENCH_LIBS_nng := -lnng -pthread
BENCH_LIBS_capnp := $(call pkg_libs,capnp-rpc)
BENCH_LIBS_grpc := $(call pkg_libs,grpc++ protobuf gnutls)

BENCH_DRIVER := main catalog result machine report target round tree
BENCH_PEERS := $(patsubst %,$(BENCH_OUT)/peer_%,$(BENCH_C) $(BENCH_CC))
BENCH_CELLS := $(BENCH_OUT)/bench_cell $(BENCH_OUT)/node_calls
# The node that is measured is the one of this build.
BENCH_NODE := $(O)/bin/cellcore $(O)/bin/cell-sandbox
BENCH_CELLDB := $(O)/cells/celldb/celldb $(O)/cells/celldb/celldb.cell
BENCH_GATEWAY := $(O)/cells/gateway/gateway $(O)/cells/gateway/gateway.cell \
	$(patsubst %,$(O)/bin/%,cell cell-gateway cell-join cell-chaos)
BENCH_COMMAND := $(O)/bin/cell $(O)/bin/cell-greeter $(O)/cells/greeter/greeter
BENCH_PROGRAMS := $(BENCH_PEERS) $(BENCH_CELLS) $(BENCH_OUT)/bench $(BENCH_OUT)/node $(BENCH_NODE) \
	$(BENCH_CELLDB) $(BENCH_GATEWAY) $(BENCH_COMMAND)

# ---- Generated ------------------------------------------------------------------------

$(BENCH_GEN)/%.pb-c.c $(BENCH_GEN)/%.pb-c.h &: tests/bench/%.proto
	@mkdir -p $(@D)
	$(call say,GEN,$<) protoc-c --proto_path=tests/bench --c_out=$(BENCH_GEN) $<

$(BENCH_GEN)/bench.cell.c $(BENCH_GEN)/bench.cell.h &: tests/bench/bench.proto $(PLUGIN)
	@mkdir -p $(@D)
	$(call say,GEN,$<) protoc --plugin=protoc-gen-cell=$(PLUGIN) --proto_path=tests/bench \
		--cell_out=$(BENCH_GEN) $<

$(BENCH_GEN)/%.pb.cc $(BENCH_GEN)/%.pb.h $(BENCH_GEN)/%.grpc.pb.cc $(BENCH_GEN)/%.grpc.pb.h &: \
		tests/bench/%.proto
	@mkdir -p $(@D)
	$(call say,GEN,$<) protoc --proto_path=tests/bench --cpp_out=$(BENCH_GEN) \
		--grpc_out=$(BENCH_GEN) \
		--plugin=protoc-gen-grpc=$$(command -v grpc_cpp_plugin) $<

$(BENCH_GEN)/bench.capnp.c++ $(BENCH_GEN)/bench.capnp.h &: tests/bench/bench.capnp
	@mkdir -p $(@D)
	$(call say,GEN,$<) capnp compile -oc++:$(BENCH_GEN) --src-prefix=tests/bench $<

# ---- Objects --------------------------------------------------------------------------

$(BENCH_OBJ)/%.o: tests/bench/%.c $(O)/flags
	@mkdir -p $(@D)
	$(call say,CC,$<) $(CC) $(BENCH_CPPFLAGS) $(CPPFLAGS) $(CELL_CFLAGS) $(CFLAGS) \
		$(BENCH_CFLAGS_$(patsubst peer_%,%,$*)) $(EXTRA) $(WERROR) \
		-MMD -MP -MF $(@:.o=.d) -c -o $@ $<

$(BENCH_OBJ)/%.o: tests/bench/%.cc $(O)/flags
	@mkdir -p $(@D)
	$(call say,CXX,$<) $(CXX) $(BENCH_CPPFLAGS) $(CPPFLAGS) $(BENCH_CXXFLAGS) $(CXXFLAGS) $(WERROR) \
		-MMD -MP -MF $(@:.o=.d) -c -o $@ $<

$(BENCH_OBJ)/gen/%.o: $(BENCH_GEN)/%.c
	@mkdir -p $(@D)
	$(call say,CC,$<) $(CC) $(BENCH_CPPFLAGS) $(CELL_CFLAGS) $(CFLAGS) -c -o $@ $<

$(BENCH_OBJ)/gen/%.o: $(BENCH_GEN)/%.cc
	@mkdir -p $(@D)
	$(call say,CXX,$<) $(CXX) $(BENCH_CPPFLAGS) $(BENCH_CXXFLAGS) -c -o $@ $<

$(BENCH_OBJ)/gen/%.o: $(BENCH_GEN)/%.c++
	@mkdir -p $(@D)
	$(call say,CXX,$<) $(CXX) $(BENCH_CPPFLAGS) $(BENCH_CXXFLAGS) -c -o $@ $<

BENCH_ICEORYX2 := $(BENCH_OUT)/iceoryx2/release/libbench_iceoryx2.a
$(BENCH_ICEORYX2): $(addprefix tests/bench/iceoryx2/,Cargo.toml Cargo.lock src/lib.rs)
	$(call say,CARGO,$(<D)) env -u MAKEFLAGS -u MFLAGS cargo build -q --locked --release \
		--target-dir $(BENCH_OUT)/iceoryx2 --manifest-path $<
	@touch $@

BENCH_CELL := $(BENCH_OBJ)/gen/bench.cell.o $(LIBCELL)
$(patsubst %,$(BENCH_OBJ)/%.o,account peer_cell peer_celldb peer_mesh bench_cell node_calls): | $(BENCH_GEN)/bench.cell.h \
	$(GENERATED_HEADERS)
BENCH_CODEC := $(BENCH_OBJ)/codec.o $(BENCH_OBJ)/gen/bench.pb-c.o
$(BENCH_OBJ)/codec.o: | $(BENCH_GEN)/bench.pb-c.h
$(BENCH_OBJ)/peer_capnp.o: | $(BENCH_GEN)/bench.capnp.h
$(BENCH_OBJ)/peer_grpc.o: | $(BENCH_GEN)/bench.grpc.pb.h $(BENCH_GEN)/bench_stream.grpc.pb.h
$(BENCH_OBJ)/gen/bench_stream.pb.o $(BENCH_OBJ)/gen/bench_stream.grpc.pb.o: | $(BENCH_GEN)/bench.pb.h

.SECONDARY: $(patsubst %,$(BENCH_GEN)/%,bench.pb-c.c bench.capnp.c++ bench.pb.cc bench.grpc.pb.cc \
	bench_stream.pb.cc bench_stream.grpc.pb.cc)
-include $(wildcard $(BENCH_OBJ)/*.d $(BENCH_OBJ)/scale/*.d)

# ---- Programs -------------------------------------------------------------------------

BENCH_HARNESS := $(patsubst %,$(BENCH_OBJ)/%.o,bench hist tree)
BENCH_OBJECTS_cell := $(BENCH_CELL)
BENCH_LIBS_cell := $(BASE_LIBS)
BENCH_OBJECTS_mesh := $(BENCH_CELL)
BENCH_LIBS_mesh := $(BASE_LIBS)
BENCH_OBJECTS_link := $(gateway_LIB) $(NET_LIB) $(LIBCELL)
BENCH_OBJECTS_floor := $(BENCH_OBJ)/link.o
$(foreach peer,$(BENCH_TABLES),$(eval BENCH_OBJECTS_$(peer) := $(BENCH_OBJ)/table.o))
BENCH_OBJECTS_celldb += $(BENCH_OBJ)/account.o $(LIBCELL)
BENCH_LIBS_celldb := $(BASE_LIBS)
BENCH_OBJECTS_ring := $(BENCH_OBJ)/link.o
BENCH_OBJECTS_iceoryx2 := $(BENCH_ICEORYX2)
BENCH_OBJECTS_capnp := $(BENCH_OBJ)/gen/bench.capnp.o
BENCH_OBJECTS_grpc := $(patsubst %,$(BENCH_OBJ)/gen/%.o,bench.pb bench.grpc.pb \
	bench_stream.pb bench_stream.grpc.pb)

# $(eval $(call bench_peer,NAME,COMPILER,OBJECTS))
define bench_peer
$(BENCH_OUT)/peer_$(1): $(BENCH_OBJ)/peer_$(1).o $(BENCH_HARNESS) $(3)
	@mkdir -p $$(@D)
	$$(call say,LD,$$@) $(2) $$(CELL_LDFLAGS) $$(LDFLAGS) -o $$@ $$^ $$(BENCH_LIBS_$(1)) \
		$$(LDLIBS)
endef

$(foreach peer,$(BENCH_C),$(eval $(call bench_peer,$(peer),$(CC),\
	$(BENCH_CODEC) $(BENCH_OBJECTS_$(peer)))))
$(foreach peer,$(BENCH_RUST),$(eval $(call bench_peer,$(peer),$(CC),$(BENCH_OBJECTS_$(peer)))))
$(foreach peer,$(BENCH_CC),$(eval $(call bench_peer,$(peer),$(CXX),$(BENCH_OBJECTS_$(peer)))))
BENCH_PROTOBUF_C := $(call pkg_libs,libprotobuf-c)
$(patsubst %,$(BENCH_OUT)/peer_%,$(BENCH_C)): LDLIBS += $(BENCH_PROTOBUF_C)

BENCH_JANSSON := $(call pkg_libs,jansson)
$(BENCH_OUT)/bench: $(patsubst %,$(BENCH_OBJ)/%.o,$(BENCH_DRIVER))
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		$(BENCH_JANSSON) -lm $(LDLIBS)

$(BENCH_OUT)/node: $(BENCH_OBJ)/node.o $(BENCH_OBJ)/proc.o $(BENCH_HARNESS)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)

$(BENCH_OUT)/node_calls: $(BENCH_OBJ)/node_programs.o
$(BENCH_CELLS): $(BENCH_OUT)/%: $(BENCH_OBJ)/%.o $(BENCH_HARNESS) $(BENCH_CELL)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ $(BASE_LIBS) $(LDLIBS)

BENCH_KV := $(patsubst %,$(BENCH_OBJ)/%.o,kv_load kv_etcd kv_celldb kv_dqlite kv_postgres)
BENCH_CFLAGS_kv_postgres := $(BENCH_CFLAGS_postgres)
$(BENCH_KV): | $(GENERATED_HEADERS)
$(BENCH_OUT)/kv_load: $(BENCH_KV) $(BENCH_HARNESS) $(PROTO_LIB) $(TABLE_LIB) $(LIBCELL)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		$(call pkg_libs,libnghttp2 libpq) $(BASE_LIBS) $(LDLIBS)

$(BENCH_OBJ)/streams_load.o: | $(GENERATED_HEADERS)
$(BENCH_OUT)/streams_load: $(BENCH_OBJ)/streams_load.o $(PROTO_LIB) $(LIBCELL)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		-lrdkafka -lnats $(BASE_LIBS) $(LDLIBS)
# PARTS chooses among what streams.sh -h lists.
BENCH_STREAMS_RUN := O=$(O) tests/bench/streams.sh $(if $(filter --full,$(BENCH)),-n 9 -t 1000)
bench bench-check bench-programs bench-streams: $(BENCH_OUT)/streams_load
.PHONY: bench-streams
bench-streams: all
	$(BENCH_STREAMS_RUN) $(PARTS)

BENCH_ENGINE_PKGS := lmdb sqlite3 libmongoc-1.0
BENCH_CFLAGS_engines_library := $(call pkg_cflags,$(BENCH_ENGINE_PKGS))
$(BENCH_OUT)/engines_library: $(BENCH_OBJ)/engines_library.o $(BENCH_HARNESS)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		$(call pkg_libs,$(BENCH_ENGINE_PKGS)) -pthread $(LDLIBS)
# PARTS chooses the engines. OTHER names a build to compare with.
bench bench-check bench-engines: all $(BENCH_OUT)/engines_library $(BENCH_OUT)/kv_load
.PHONY: bench-engines
bench-engines:
	O=$(O) tests/bench/engines.sh $(if $(OTHER),-b '$(OTHER)') $(PARTS)

.PHONY: bench-tpcb
bench-tpcb: all
	O=$(O) tests/bench/tpcb.sh $(PARTS)

BENCH_COLLAB := $(BENCH_OUT)/collab/package.json
$(BENCH_COLLAB): tests/bench/collab/package.json
	$(ts_install)

.PHONY: bench-collab
bench bench-check bench-collab: all $(BENCH_COLLAB)
bench-collab:
	O=$(O) tests/bench/collab.sh

.PHONY: bench-bft
bench-bft: all $(TEST_TOOLS) $(dir $(COMETBFT))abci-cli
	O=$(O) COMETBFT=$(COMETBFT) tests/bench/bft.sh

.PHONY: bench-audit
bench-audit: all
	O=$(O) tests/bench/audit.sh

.PHONY: bench-ml
bench-ml: all ml-tools
	O=$(O) ML_PYTHON=$(ML_PYTHON) tests/bench/ml.sh

.PHONY: bench-outbox
bench-outbox: all
	O=$(O) tests/bench/outbox.sh

# cellc is measured with the cells of the same build.
BENCH_CELLC := $(BENCH_NODE) $(patsubst %,$(O)/bin/%,cellc cell) \
	$(foreach c,macro validate,$(O)/cells/$(c)/$(c) $(O)/cells/$(c)/$(c).cell)
BENCH_CELLC_ROUNDS := $(if $(filter --full,$(BENCH)),21,7)

# Whole nodes, with their commands. ROWS chooses among what consensus.sh -h lists.
BENCH_CONSENSUS := all $(BENCH_OUT)/kv_load
BENCH_CONSENSUS_RUN := O=$(O) tests/bench/consensus.sh $(if $(filter --full,$(BENCH)),-f) $(ROWS)
BENCH_REPLICAS_RUN := O=$(O) tests/bench/replicas.sh $(if $(filter --full,$(BENCH)),-n 15 -t 3s)

BENCH_ACTIX := $(BENCH_OUT)/actix/release/bench-actix
$(BENCH_ACTIX): $(addprefix tests/bench/actix/,Cargo.toml Cargo.lock src/main.rs)
	$(call say,CARGO,$(<D)) env -u MAKEFLAGS -u MFLAGS cargo build -q --locked --release \
		--target-dir $(BENCH_OUT)/actix --manifest-path $<
	@touch $@

# PARTS chooses among what http.sh -h lists. It names the peers that are missing.
BENCH_HTTP := all bench-clients-go $(call bench_if_cargo,$(BENCH_ACTIX),tests/bench/actix/Cargo.toml)
BENCH_HTTP_RUN := O=$(O) tests/bench/http.sh $(if $(filter --full,$(BENCH)),-n 15 -t 3)

# Go links the system's SQLite, which celldb uses too.
$(BENCH_OUT)/conduit-go: $(wildcard tests/bench/conduit/*.go tests/bench/conduit/go.*)
	@mkdir -p $(@D)
	$(call say,GO,$@) cd tests/bench/conduit && CGO_ENABLED=1 GOWORK=off \
		go build -buildvcs=false -tags libsqlite3 -o $(abspath $@)
BENCH_CONDUIT := all $(BENCH_OUT)/conduit-go $(O)/tests/bin/guard_loop
BENCH_CONDUIT_RUN := O=$(O) tests/bench/conduit.sh $(if $(filter --full,$(BENCH)),-n 9 -t 3 -p 1000)

$(BENCH_OUT)/attributes-go: $(wildcard tests/bench/attributes_go/*)
	@mkdir -p $(@D)
	$(call say,GO,$@) cd tests/bench/attributes_go && GOWORK=off go build -buildvcs=false -o $(abspath $@)
$(BENCH_OUT)/attributes-rust: $(addprefix tests/bench/attributes_rust/,Cargo.toml Cargo.lock src/main.rs)
	$(call say,CARGO,$(<D)) env -u MAKEFLAGS -u MFLAGS cargo build -q --locked --release \
		--target-dir $(BENCH_OUT)/fastrace --manifest-path $<
	@cp $(BENCH_OUT)/fastrace/release/$(@F) $@
BENCH_ATTRIBUTES_PEERS := $(addprefix $(BENCH_OUT)/attributes-, \
	$(call bench_if_go,go,tests/bench/attributes_go/go.mod) \
	$(call bench_if_cargo,rust,tests/bench/attributes_rust/Cargo.toml))

BENCH_REGISTRY := $(O)/bin/cell $(O)/bin/cell-registry $(O)/tests/bin/index_maker
BENCH_REGISTRY_RUN := O=$(O) /usr/bin/python3 tests/bench/registry.py $(filter --full --check,$(BENCH))

$(BENCH_OBJ)/dht_cell.o: | $(GENERATED_HEADERS)
BENCH_CFLAGS_dht_cell := -Icells
BENCH_DHT_LOAD := $(BENCH_OBJ)/dht_load.o $(BENCH_HARNESS)
$(BENCH_OUT)/dht_cell: $(BENCH_OBJ)/dht_cell.o $(BENCH_DHT_LOAD) $(dht_LIB) $(NET_LIB) $(PROTO_LIB) $(LIBCELL)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		$(dht_ALL_LIBS) $(LDLIBS)

$(BENCH_OUT)/dht_opendht: $(BENCH_OBJ)/dht_opendht.o $(BENCH_DHT_LOAD)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CXX) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		$(call pkg_libs,opendht gnutls) -pthread $(LDLIBS)

# RTT names a matrix of round trips. PARTS chooses among what dht.py -h lists.
BENCH_DHT := all $(O)/tests/bin/dht-sim $(BENCH_OUT)/dht_cell \
	$(call bench_if,$(BENCH_OUT)/dht_opendht,opendht)
BENCH_DHT_RUN := O=$(O) /usr/bin/python3 tests/bench/dht.py $(PARTS) $(if $(RTT),--rtt='$(RTT)') \
	$(filter --full --check,$(BENCH))

# SQLite is measured beside celldb if its library is there.
BENCH_SCALE_SQLITE := $(filter sqlite,$(BENCH_TABLES))
BENCH_SCALE_OBJECTS := $(patsubst %,$(BENCH_OBJ)/scale/%.o,main report node timing rows rows_celldb \
	tables clients crowd socket $(BENCH_SCALE_SQLITE:%=rows_%))
$(BENCH_SCALE_OBJECTS): | $(BENCH_GEN)/bench.cell.h $(GENERATED_HEADERS)
$(BENCH_OUT)/scale: $(BENCH_SCALE_OBJECTS) $(patsubst %,$(BENCH_OBJ)/%.o,account machine proc) \
		$(BENCH_HARNESS) $(PROTO_LIB) $(BENCH_CELL)
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ \
		$(if $(BENCH_SCALE_SQLITE),$(BENCH_LIBS_sqlite)) $(BASE_LIBS) $(LDLIBS)
BENCH_SCALE := $(BENCH_OUT)/scale $(BENCH_OUT)/bench_cell $(BENCH_NODE) $(BENCH_CELLDB) \
	$(O)/bin/cell $(O)/bin/cell-db

include tests/bench/clients/rules.mk
include tests/bench/app/rules.mk
include tests/bench/shop/rules.mk

# Not among bench-programs: cargo fetches its crates, and compiles for minutes.
.PHONY: bench-rust-peers
bench-rust-peers: $(BENCH_RUST:%=$(BENCH_OUT)/peer_%)
bench bench-check: bench-rust-peers

bench: $(BENCH_PROGRAMS) $(BENCH_CELLC) $(BENCH_CONSENSUS) $(BENCH_CLIENTS) $(BENCH_REGISTRY) \
		$(BENCH_DHT) $(BENCH_HTTP) $(BENCH_CONDUIT) $(BENCH_APP)
	$(BENCH_OUT)/bench $(BENCH)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/cellc.sh -n $(BENCH_CELLC_ROUNDS))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_CONSENSUS_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_REPLICAS_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/backfill.sh $(if $(ROWS),-n $(ROWS)))
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/queries.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/engines.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/tpcb.sh)
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_STREAMS_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_CLIENTS_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_REGISTRY_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_DHT_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_HTTP_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/proxy.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/graphql.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/logins.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/guards.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/cache.sh)
	$(if $(filter --json --only=%,$(BENCH)),,$(MAKE) --no-print-directory bench-ml)
	$(if $(filter --json --only=%,$(BENCH))$(filter collab,$(OMITTED)),,O=$(O) tests/bench/collab.sh)
	$(if $(filter --json --only=%,$(BENCH)),,O=$(O) tests/bench/attributes.sh)
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_CONDUIT_RUN))
	$(if $(filter --json --only=%,$(BENCH)),,$(BENCH_APP_RUN))

bench-conduit: $(BENCH_CONDUIT)
	$(BENCH_CONDUIT_RUN)

bench-http: $(BENCH_HTTP)
	$(BENCH_HTTP_RUN) $(PARTS)

bench-proxy: all
	O=$(O) tests/bench/proxy.sh

# gqlgen writes its code beside the sources, so they are copied.
BENCH_GRAPHQL := $(BENCH_OUT)/graphql
$(BENCH_GRAPHQL)/gqlgen/server: tests/bench/graphql/schema.graphql $(wildcard tests/bench/graphql/gqlgen/*)
	@mkdir -p $(@D) && cp $^ $(@D)
	$(call say,GO,$@) cd $(@D) && export GOWORK=off && go tool gqlgen generate && \
		go build -buildvcs=false -o server

$(BENCH_GRAPHQL)/mercurius/package.json: tests/bench/graphql/mercurius/package.json
	$(ts_install)

$(BENCH_GRAPHQL)/mercurius/server.js: tests/bench/graphql/mercurius/server.ts $(BENCH_GRAPHQL)/mercurius/package.json
	@cp $< $(@D)
	$(call say,TSC,$@) cd $(@D) && \
		node_modules/.bin/tsc --strict --skipLibCheck --noEmitOnError --types node --module nodenext server.ts

.PHONY: bench-graphql
bench bench-check bench-graphql: $(BENCH_GRAPHQL)/gqlgen/server $(BENCH_GRAPHQL)/mercurius/server.js
bench-graphql: all
	O=$(O) tests/bench/graphql.sh

.PHONY: bench-near
bench-near: all
	O=$(O) tests/bench/near.sh

.PHONY: bench-blob
bench-blob: all
	O=$(O) tests/bench/blob.sh

bench-guards: $(BENCH_CONDUIT)
	O=$(O) tests/bench/guards.sh

.PHONY: bench-cache bench-attributes
bench bench-check bench-attributes: $(BENCH_ATTRIBUTES_PEERS) $(O)/tests/bin/limit_load
bench-cache bench-attributes: bench-%: all
	O=$(O) tests/bench/$*.sh

bench-dev: all
	O=$(O) tests/bench/dev.sh

bench-logins: all
	O=$(O) tests/bench/logins.sh

.PHONY: bench-workflows
bench-workflows: all
	O=$(O) tests/bench/workflows.sh $(if $(WORKFLOWS),-n $(WORKFLOWS))

bench-scale: $(BENCH_SCALE)
	$(BENCH_OUT)/scale $(BENCH) $(PARTS)

bench-dht: $(BENCH_DHT)
	$(BENCH_DHT_RUN)

bench-registry: $(BENCH_REGISTRY)
	$(BENCH_REGISTRY_RUN)

bench-consensus: $(BENCH_CONSENSUS)
	$(BENCH_CONSENSUS_RUN)

bench-replicas: $(BENCH_CONSENSUS)
	$(BENCH_REPLICAS_RUN)

.PHONY: bench-backfill
bench-backfill: $(BENCH_CONSENSUS)
	O=$(O) tests/bench/backfill.sh $(if $(ROWS),-n $(ROWS))

.PHONY: bench-search
bench-search: all
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh search)
	O=$(O) tests/bench/search.sh $(if $(ROWS),-n $(ROWS)) $(if $(COLLECTION),-c '$(COLLECTION)')

bench-personal: all
	O=$(O) tests/bench/personal.sh

bench-queries: all
	O=$(O) tests/bench/queries.sh

bench-cellc: $(BENCH_CELLC)
	O=$(O) tests/bench/cellc.sh -n $(BENCH_CELLC_ROUNDS)

bench-check: $(BENCH_PROGRAMS) $(BENCH_CELLC) $(BENCH_CONSENSUS) $(BENCH_CLIENTS) $(BENCH_REGISTRY) \
		$(BENCH_DHT) $(BENCH_SCALE) $(BENCH_HTTP) $(BENCH_CONDUIT) $(BENCH_APP)
	$(BENCH_OUT)/bench --check
	$(BENCH_OUT)/scale --check
	O=$(O) tests/bench/cellc.sh -n 1 core/runtime/machine/guess.c
	O=$(O) tests/bench/consensus.sh -q
	O=$(O) tests/bench/replicas.sh -n 1 -t 100ms
	O=$(O) tests/bench/backfill.sh -n 6000
	O=$(O) tests/bench/queries.sh -q
	O=$(O) tests/bench/personal.sh -q
	O=$(O) tests/bench/engines.sh -n 1 -t 100
	O=$(O) tests/bench/tpcb.sh -n 1 -c 320 -a 100
	O=$(O) tests/bench/streams.sh -n 1 -t 50 embedded nats
	$(BENCH_CLIENTS_RUN) --check
	$(BENCH_REGISTRY_RUN) --check
	$(BENCH_DHT_RUN) --check
	O=$(O) tests/bench/http.sh -n 1 -i 100
	O=$(O) tests/bench/proxy.sh -n 1
	O=$(O) tests/bench/graphql.sh -n 1 -t 1 20
	O=$(O) tests/bench/blob.sh -n 1 -t 1 1M
	O=$(O) tests/bench/logins.sh -n 1
	O=$(O) tests/bench/guards.sh -n 1
	O=$(O) tests/bench/cache.sh -q
	O=$(O) tests/bench/near.sh -q
	O=$(O) ROUNDS=1 TURN=1 tests/bench/collab.sh 1x2x10
	O=$(O) tests/bench/attributes.sh -q
	O=$(O) tests/bench/conduit.sh -n 1 -t 1 -p 60
	O=$(O) tests/bench/app.sh -n 1 -t 1

.PHONY: bench-scale bench-dht bench-registry bench-cellc bench-consensus bench-check bench-programs bench-kv-load \
	bench-replicas bench-queries bench-personal bench-http bench-proxy bench-logins bench-guards bench-conduit
bench-kv-load: $(BENCH_OUT)/kv_load
bench-programs: $(BENCH_PROGRAMS) $(BENCH_OUT)/kv_load $(BENCH_OUT)/scale

endif
