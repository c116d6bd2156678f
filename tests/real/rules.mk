# Outside servers and outside conformance programs. Each check has a target of its own.

# These take a minute or two and judge no times, so they are in the shards of .ci/run.
LIGHT_CHECKS := check-cron check-go-race check-h2spec check-models check-nginx check-serializable-sqlite
LIGHT_CHECKS += check-payment-short check-chain-short
HEAVY_CHECKS := check-cache check-dashboard check-etcd check-graphql check-grpc check-mongo \
	check-oidc check-otlp \
	check-patroni check-prometheus check-resilience check-s3 check-search check-stream \
	check-stream-backlog check-vault check-web check-workflows check-serializable \
	check-upgrade check-conduit check-react check-shop check-collab
HEAVY_CHECKS += check-aarch64 check-site-mutants check-avro check-influx check-train check-chain
HEAVY_CHECKS += check-market check-bft check-place check-ml check-ai check-payment check-changes
HEAVY_CHECKS += check-year check-containers check-distros check-oci check-backup-load
HEAVY_CHECKS += check-commits check-django check-services check-varnish check-carts check-growth
# Each seed of the long story has its own result, so that a run can go on after it.
SITE_CHECKS := check-site-1 check-site-2 check-site-3
HEAVY_CHECKS += $(SITE_CHECKS)
# RealWorld's collection is not in the tree, so check-conduit runs only with COLLECTION=PATH.
REAL_CHECKS := $(LIGHT_CHECKS) $(filter-out $(if $(COLLECTION),,check-conduit),$(HEAVY_CHECKS))

.PHONY: check-real check-site $(LIGHT_CHECKS) $(HEAVY_CHECKS)
# REAL_CHECKS='check-a check-b' runs only those. `make -n` must not run the script.
check-real:
	@MAKEFLAGS=$$(echo "$$MAKEFLAGS" | sed 's/ --jobserver-[^ ]*//') \
		LIGHT_CHECKS='$(LIGHT_CHECKS)' sh scripts/check-real.sh $(REAL_CHECKS)

include tests/real/aarch64/rules.mk

# The stories of the second tier, at their full size and with the promised time.
WRITES ?= 1000000
check-cache: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) WRITES=$(WRITES) LIMIT_MS=100 ORDERS=120 JOBS=1 TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=900 \
		RESULTS=$(abspath $(O))/check-cache.txt sh -c ': >"$$RESULTS"; sh tests/run.sh "$$@"; \
		status=$$?; cat "$$RESULTS"; exit $$status' sh tests/integration/cache/mesh.bats \
		tests/integration/cache/orders.bats tests/integration/cache/race.bats

# COMETBFT=PATH takes a program that is there. Building it needs Go 1.25.
COMETBFT ?= $(abspath $(O))/cometbft/cometbft
$(abspath $(O))/cometbft/cometbft:
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-bft)
	GOBIN=$(@D) go install github.com/cometbft/cometbft/cmd/cometbft@v0.40.1

$(dir $(COMETBFT))abci-cli: | $(COMETBFT)
	GOBIN=$(@D) go install github.com/cometbft/cometbft/abci/cmd/abci-cli@v0.40.1

# KILLS and SEED choose the kills.
check-bft: everything $(TEST_TOOLS) $(COMETBFT)
	@O=$(O) COMETBFT=$(COMETBFT) TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 \
		sh tests/run.sh tests/real/bft.bats tests/real/bft_use.bats tests/real/market_settle.bats

check-distros: all $(TEST_TOOLS)
	@O=$(O) JOBS=1 TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 sh tests/run.sh tests/real/distros.bats

check-etcd:
	@O=$(O) MAKE='$(MAKE)' sh scripts/check-etcd.sh $(T)

SCHEDULES ?= 10000
check-cron: $(O)/tests/bin/cron_next
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@[ -e $(O)/croniter/ready ] || { python3 -m venv $(O)/croniter && \
		$(O)/croniter/bin/pip -q install croniter && : >$(O)/croniter/ready; }
	@$(O)/croniter/bin/python tests/real/cron.py $< $(SCHEDULES) $(SEED)

check-workflows: everything $(TEST_TOOLS)
	@O=$(O) WORKFLOWS=$(or $(WORKFLOWS),1000) KILLS=$(or $(KILLS),300) \
		SLEEPERS=$(or $(SLEEPERS),100000) QUIET=$(or $(QUIET),20) \
		TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=900 \
		sh tests/run.sh tests/integration/jobs/load.bats tests/real/workflows.bats

# MESSAGES and BYTES make it smaller. In full it needs 20 GB of disk.
check-stream-backlog: everything $(TEST_TOOLS)
	@O=$(O) TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=3600 sh tests/run.sh tests/real/stream_backlog.bats

# MB is the data of the first backup; the second has ten times as much.
check-backup-load: everything $(TEST_TOOLS)
	@O=$(O) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=1800 \
		RESULTS=$(abspath $(O))/check-backup-load.txt sh -c ': >"$$RESULTS"; sh tests/run.sh "$$@"; \
		status=$$?; cat "$$RESULTS"; exit $$status' sh tests/real/backup_load.bats

# FAULTS and SEED choose the kills and partitions.
check-carts: everything $(TEST_TOOLS)
	@O=$(O) FAULTS=$(or $(FAULTS),100) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=1800 \
		sh tests/run.sh tests/integration/celldb/replicas/custom_faults.bats

# CHECKOUTS is a multiple of 20. In full it needs 10 GB of disk.
check-growth: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@cd tests/bench/shop/go && go build -buildvcs=false -o $(abspath $(O))/tests/bin/shop-load ./load
	@O=$(O) CHECKOUTS=$(or $(CHECKOUTS),100000) RESULTS=$(abspath $(O))/$@.txt \
		TEST_TIMEOUT=7200 BATS_TEST_TIMEOUT=7200 sh tests/run.sh tests/real/growth.bats; \
		status=$$?; cat $(O)/$@.txt; exit $$status

check-market: everything $(TEST_TOOLS)
	@O=$(O) TASKS=$(or $(TASKS),1000) TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=900 \
		sh tests/run.sh tests/integration/market/agree.bats

check-place: everything $(TEST_TOOLS)
	@O=$(O) JOBS=1 TEST_TIMEOUT=1200 BATS_TEST_TIMEOUT=900 sh tests/run.sh tests/real/near.bats

check-h2spec: $(O)/tests/bin/http_echo
	@O=$(O) sh tests/run.sh tests/real/h2spec.bats

check-grpc: everything $(TEST_TOOLS)
	@O=$(O) sh scripts/check-grpc.sh

check-otlp: everything $(TEST_TOOLS)
	@O=$(O) sh scripts/check-otlp.sh

check-resilience: everything $(TEST_TOOLS)
	@O=$(O) TEST_TIMEOUT=600 BATS_TEST_TIMEOUT=300 sh tests/run.sh tests/real/resilience.bats

# TRANSACTIONS, FAULTS and SEED choose the history. With ENGINE=NAME, its tables are there.
check-serializable: everything $(TEST_TOOLS)
	@rm -rf $(O)/$@
	@O=$(O) RESULTS=$(abspath $(O))/$@ TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=3600 \
		sh tests/run.sh tests/real/serializable$(if $(ENGINE),_engine.bats@$(ENGINE),.bats); \
		status=$$?; cat $(O)/$@/report; exit $$status

check-commits: everything $(TEST_TOOLS)
	@O=$(O) TRANSACTIONS=5000 TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 \
		sh tests/run.sh $(addprefix tests/integration/engines/commits.bats,@celldb @sqlite @postgres)

check-serializable-sqlite:
	@$(MAKE) --no-print-directory check-serializable ENGINE=sqlite

# The long story of an application. STEPS, SEEDS, KINDS and SPEED choose it; see its README.md.
# The clock is fast only while a CPU is free, so the seeds take turns.
check-site: everything $(TEST_TOOLS)
	@printf '%s\n' $(or $(SEEDS),1 2 3) | \
		O=$(O) TEST_TIMEOUT=14400 BATS_TEST_TIMEOUT=14400 \
		xargs -I % env SEED=% sh tests/run.sh -m 'That was seed %.' tests/real/site.bats

$(SITE_CHECKS): check-site-%:
	@$(MAKE) --no-print-directory check-site SEEDS=$*

# CONTAINER_ROOT names an unpacked image. Without it, the containers get an installed tree.
check-containers: everything $(TEST_TOOLS)
	@$(if $(CONTAINER_ROOT),:,$(MAKE) -s install DESTDIR=$(abspath $(O))/containers PREFIX=/usr/local)
	@O=$(O) CONTAINER_PREFIX=$(abspath $(O))/containers/usr/local TEST_TIMEOUT=1200 \
		BATS_TEST_TIMEOUT=900 sh tests/run.sh tests/real/containers.bats

check-site-mutants: everything $(TEST_TOOLS)
	@O=$(O) sh tests/integration/site/mutate.sh

# The same story, from the last release without servers on, and from the last without a record.
RELEASED := d30578d4
UNRECORDED := f218aac6
check-upgrade: everything $(TEST_TOOLS)
	@MAKE='$(MAKE)' sh scripts/build-release.sh $(RELEASED) $(O)/released/$(RELEASED)
	@O=$(O) RELEASED=$(abspath $(O))/released/$(RELEASED)/build VERBOSE=1 \
		TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=3600 sh tests/run.sh tests/real/upgrade.bats
	@MAKE='$(MAKE)' sh scripts/build-release.sh $(UNRECORDED) $(O)/released/$(UNRECORDED)
	@O=$(O) RELEASED=$(abspath $(O))/released/$(UNRECORDED)/build VERBOSE=1 \
		TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=3600 sh tests/run.sh \
		tests/real/upgrade_settings.bats tests/real/upgrade_servers.bats \
		tests/real/upgrade_workflows.bats tests/real/upgrade_images.bats \
		tests/real/upgrade_keys.bats tests/real/upgrade_custom.bats tests/real/upgrade_topics.bats

# Random changes of an application: 100 on celldb, and 30 on each other ENGINE. STEPS and SEED
# choose others.
check-changes: everything $(TEST_TOOLS)
	@export O=$(O) TEST_TIMEOUT=7200 BATS_TEST_TIMEOUT=2400; \
	for engine in $(or $(ENGINE),celldb postgres sqlite); do \
		if [ $$engine = celldb ]; then steps=100; else steps=30; fi; \
		ENGINE=$$engine STEPS=$${STEPS:-$$steps} sh tests/run.sh -m "That was $$engine." \
			tests/integration/changes/random.bats || exit; \
	done

# CHANGES='8 22' takes only those. The upgrade begins at the last release without a record.
check-year: everything $(TEST_TOOLS)
	@MAKE='$(MAKE)' sh scripts/build-release.sh $(UNRECORDED) $(O)/released/$(UNRECORDED)
	@O=$(O) RELEASED=$(abspath $(O))/released/$(UNRECORDED)/build VERBOSE=1 \
		TEST_TIMEOUT=7200 BATS_TEST_TIMEOUT=3600 sh tests/run.sh tests/real/year.bats

# MESSAGES and SEED choose the messages.
check-models: everything
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/models.bats
	@cat $(O)/check-models.txt

check-nginx: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) sh tests/run.sh tests/real/nginx.bats

check-varnish: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) sh tests/run.sh tests/real/varnish.bats

check-prometheus: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=400 sh tests/run.sh tests/real/prometheus.bats

# TRANSFERS, KILLS and KAFKA_KILLS change the size. T=kafka-cell: only the stories of that cell.
check-stream: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@export O=$(O) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=1800; \
	for log in $(or $(T),embedded raft nats kafka kafka-cell); do \
		echo "check-stream: $$log"; \
		if [ $$log = kafka-cell ]; then SERVER=kafka sh tests/run.sh tests/integration/stream/brokers.bats \
			tests/integration/personal/messages.bats tests/real/kafka.bats tests/real/broadcast.bats \
			tests/integration/changes/brokers.bats; \
		else LOG=$$log sh tests/run.sh tests/real/transfers.bats; fi || exit; \
	done

# huggingface_hub fails if the environment names a timeout of over 24 days.
check-ai check-ml: export HF_HUB_ETAG_TIMEOUT := 600

# MODEL names another GGUF file, and TOKENS the length of its answers.
# PAIRS=1 TOKENS=200 is a short run.
AI_TOOLS := $(abspath $(O))/ai-tools
check-ai: everything $(TEST_TOOLS) $(if $(MODEL),,$(AI_TOOLS)/model.gguf)
	@command -v llama-server >/dev/null || [ -x $(AI_TOOLS)/llama/bin/llama-server ] || \
		micromamba create -qy -p $(AI_TOOLS)/llama -c conda-forge llama.cpp || \
		{ echo 'check-ai needs llama-server or micromamba in PATH' >&2; exit 1; }
	@O=$(O) PATH="$$PATH:$(AI_TOOLS)/llama/bin" MODEL=$(abspath $(or $(MODEL),$(AI_TOOLS)/model.gguf)) \
		RESULTS=$(abspath $(O))/$@.txt TEST_TIMEOUT=7200 BATS_TEST_TIMEOUT=7200 \
		sh tests/run.sh tests/real/ai.bats
	@cat $(O)/$@.txt

$(AI_TOOLS)/model.gguf:
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-ai)
	@python3 -m venv $(@D)/py && $(@D)/py/bin/pip -q install gguf huggingface_hub numpy
	@HF_HUB_DISABLE_TELEMETRY=1 $(@D)/py/bin/python tests/real/ai/convert.py $(@D)

check-services: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=900 sh tests/run.sh $(wildcard tests/real/services*.bats)

check-django: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=600 sh tests/run.sh $(wildcard tests/real/django*.bats)

check-avro: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/avro.bats

# POINTS is a multiple of 8,000. INFLUXD names another build of InfluxDB 1.
check-influx: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) POINTS=$(or $(POINTS),1000000) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=900 \
		sh tests/run.sh tests/integration/influx/server.bats

# ONNXRUNTIME names an installation of that library. One story downloads a model of 90 MB.
ML_PYTHON ?= $(abspath $(O))/ml-python/bin/python
# onnxruntime has no build for Python 3.15, so .python-version says 3.14.
# MLServer accepts no Python after 3.12, so it gets Debian's.
.PHONY: ml-tools
ml-tools:
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-ml)
	@$(ML_PYTHON) -c 'import skl2onnx' 2>/dev/null || { python3 -m venv $(O)/ml-python && \
		$(ML_PYTHON) -m pip -q install huggingface_hub onnxruntime skl2onnx; }
	@[ -x $(O)/ml-server/bin/mlserver ] || { /usr/bin/python3 -m venv $(O)/ml-server && \
		$(O)/ml-server/bin/pip -q install mlserver==1.7.1 onnxruntime; }

check-ml: everything $(TEST_TOOLS) ml-tools
	@: >$(O)/$@.txt
	@O=$(O) ML_PYTHON=$(ML_PYTHON) RESULTS=$(abspath $(O))/$@.txt TEST_TIMEOUT=1800 \
		BATS_TEST_TIMEOUT=900 STRATEGY=canary \
		sh tests/run.sh tests/real/ml_model.bats tests/integration/ml/model_deploy.bats
	@cat $(O)/$@.txt

# CHECKOUTS is a multiple of 20. stripe-mock has the API version of cells/payment/protocol.h.
STRIPE_TOOLS ?= $(abspath $(O))/stripe
check-payment: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@[ -x $(STRIPE_TOOLS)/stripe-mock ] || { python3 -m venv $(STRIPE_TOOLS)/py && \
		$(STRIPE_TOOLS)/py/bin/pip -q install localstripe==1.15.10 stripe && \
		GOBIN=$(STRIPE_TOOLS) go install github.com/stripe/stripe-mock@v0.203.0; }
	@O=$(O) STRIPE_TOOLS=$(STRIPE_TOOLS) TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 \
		sh tests/run.sh tests/real/payment.bats

# ROWS makes it smaller.
check-train: everything $(TEST_TOOLS) $(O)/tests/unit/ml/fit_test
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 sh tests/run.sh tests/real/train.bats \
		tests/real/train_due.bats

check-payment-short:
	@CHECKOUTS=120 $(MAKE) --no-print-directory check-payment

# Debian has no Vault. Without one in PATH, micromamba takes it from conda-forge.
check-vault: everything $(TEST_TOOLS)
	@command -v vault >/dev/null || [ -x $(O)/vault/bin/vault ] || \
		micromamba create -qy -p $(abspath $(O))/vault -c conda-forge vault || \
		{ echo 'check-vault needs vault or micromamba in PATH' >&2; exit 1; }
	@O=$(O) PATH="$$PATH:$(abspath $(O))/vault/bin" sh tests/run.sh tests/real/vault.bats

# Debian has no MongoDB. Without one in PATH, micromamba takes it from conda-forge.
check-mongo: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@command -v mongod >/dev/null || [ -x $(O)/mongodb/bin/mongod ] || \
		micromamba create -qy -p $(abspath $(O))/mongodb -c conda-forge mongodb || \
		{ echo 'check-mongo needs mongod or micromamba in PATH' >&2; exit 1; }
	@O=$(O) PATH="$$PATH:$(abspath $(O))/mongodb/bin" TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 \
		TRANSACTIONS=5000 sh tests/run.sh $(wildcard tests/real/mongo*.bats) $(call variants,engines,mongo) \
		tests/integration/changes/keys.bats@mongo \
		tests/integration/changes/outsiders.bats@mongo
	@PATH="$$PATH:$(abspath $(O))/mongodb/bin" $(MAKE) --no-print-directory check-serializable ENGINE=mongo

.PHONY: s3-tools
s3-tools:
	@{ command -v weed && command -v rclone; } >/dev/null || [ -x $(O)/s3/bin/weed ] || \
		micromamba create -qy -p $(abspath $(O))/s3 -c conda-forge seaweedfs rclone || \
		{ echo 'this check needs weed and rclone, or micromamba, in PATH' >&2; exit 1; }

# LARGE is the size of the object whose memory it measures.
check-s3: everything $(TEST_TOOLS) s3-tools
	@O=$(O) PATH="$$PATH:$(abspath $(O))/s3/bin" TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=900 \
		sh tests/run.sh tests/real/s3.bats

# EDITS and KILLS change the size.
check-collab: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-web)
	@O=$(O) TEST_TIMEOUT=2400 BATS_TEST_TIMEOUT=1800 sh tests/run.sh \
		tests/integration/collab/socket.bats tests/integration/collab/tokens.bats \
		tests/integration/collab/values.bats tests/real/collab.bats

check-dashboard: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-web)
	@O=$(O) TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/dashboard.bats

check-web: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=2400 BATS_TEST_TIMEOUT=1800 sh tests/run.sh tests/real/uploads.bats tests/real/web.bats

# It leaves screenshots in $(O)/real/react.
check-react: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-web)
	@O=$(O) TEST_TIMEOUT=1200 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/react.bats

# It leaves screenshots in $(O)/real/shop.
check-shop: everything $(TEST_TOOLS) s3-tools
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) PATH="$$PATH:$(abspath $(O))/s3/bin" TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=600 \
		sh tests/run.sh tests/real/shop.bats

# QUERIES and SEED choose the requests. It leaves a screenshot in $(O)/real/graphql.
check-graphql: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh check-web)
	@O=$(O) TEST_TIMEOUT=1200 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/graphql.bats \
		tests/real/graphql_types.bats
	@cat $(O)/real/graphql/report

check-conduit: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) COLLECTION='$(abspath $(COLLECTION))' TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=600 \
		sh tests/run.sh tests/real/conduit.bats

check-oidc: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/oidc.bats

check-search: everything $(TEST_TOOLS)
	@O=$(O) SEARCH_KILLS=$(or $(KILLS),100) TEST_TIMEOUT=1800 BATS_TEST_TIMEOUT=900 \
		sh tests/run.sh tests/integration/search/kills.bats

check-patroni: everything $(TEST_TOOLS)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/patroni.bats

# TRANSFERS and CASES change the size.
ETH_TOOLS ?= $(abspath $(O))/eth
CHAIN_STORIES := tests/real/chain*.bats
check-chain: everything $(TEST_TOOLS) $(O)/lib/cells/chain.a
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@[ -x $(ETH_TOOLS)/node_modules/.bin/solcjs ] || \
		npm install --silent --no-audit --no-fund --ignore-scripts --prefix $(ETH_TOOLS) \
		@foundry-rs/anvil@1.7.1 @openzeppelin/contracts@5.7.0 ethers@6.18.0 solc@0.8.39
	@O=$(O) ETH_TOOLS=$(ETH_TOOLS) TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=1800 \
		sh tests/run.sh $(CHAIN_STORIES)

check-chain-short:
	@TRANSFERS=20 $(MAKE) --no-print-directory check-chain CHAIN_STORIES=tests/real/chain.bats

# It needs root. DEBS=FOLDER takes packages that are built already.
check-oci: oci $(O)/tests/bin/sandbox_probe
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@[ -x $(O)/kubernetes/bin/kube-apiserver ] || micromamba create -qy -p $(abspath $(O))/kubernetes \
		-c conda-forge kubernetes-server kubernetes-client etcd docker-compose || \
		{ echo 'check-oci needs micromamba in PATH' >&2; exit 1; }
	@O=$(O) DEBS=$(abspath $(or $(DEBS),$(O)/deb)) JOBS=1 TEST_TIMEOUT=7200 BATS_TEST_TIMEOUT=2400 \
		sh tests/run.sh $(wildcard tests/real/oci/*.bats)
