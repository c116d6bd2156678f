# The TypeScript programs. Node looks for modules above a file, so sources are copied to the build.

TS_DIR := tests/clients/typescript
TS_OUT := $(CLIENTS_OUT)/typescript
TS_LINT := $(CLIENTS_OUT)/typescript-lint
TS_OLDEST := $(CLIENTS_OUT)/typescript-oldest
TS_RUNTIME := $(wildcard $(addprefix clients/typescript/,package.json src/* test/*))
TS_PROTOS := proto/greeter.proto proto/mail.proto $(CONFORMANCE_PROTO) $(DEPOT_PROTO) $(AWKWARD_PROTO) $(TS_DIR)/legacy.proto

# The recipe of FOLDER/package.json, which is only there once its packages are installed.
define ts_install
	@rm -rf $(@D)/node_modules && mkdir -p $(@D) && cp $< $@
	$(call say,NPM,$(@D)) npm install --prefix $(@D) --ignore-scripts --engine-strict \
		--no-package-lock --no-audit --no-fund --loglevel=error >/dev/null || { rm $@; exit 1; }
endef

# ts_stage,FOLDER: copy the runtime and the rule's sources there, and generate its schemas
define ts_stage
	@rm -rf $(addprefix $(1)/,runtime src dist) && mkdir -p $(1)/runtime $(1)/src/gen
	@cp -R $(addprefix clients/typescript/,package.json src test) $(1)/runtime
	@ln -sfn ../runtime $(1)/node_modules/cell-runtime
	@cp $(filter tests/%.ts,$^) $(1)/src && cp $(filter %/tsconfig.json %.config.js,$^) $(1)
	@for proto in $(filter %.proto,$^); do \
		$(GENERATE) -q $$proto --language typescript \
			--output $(1)/src/gen/$$(basename $$proto .proto).ts || exit 1; \
	done
endef

# The recipe of FOLDER/compiled.
define ts_compile
	$(call ts_stage,$(@D))
	$(call say,TSC,$(@D)) $(@D)/node_modules/.bin/tsc -p $(@D)
	@touch $@
endef

$(TS_OUT)/package.json: $(TS_DIR)/package.json
	$(ts_install)

$(TS_OUT)/compiled: $(TS_OUT)/package.json $(TS_DIR)/tsconfig.json $(wildcard $(TS_DIR)/*.ts) \
		$(TS_RUNTIME) $(TS_PROTOS) $(GENERATOR)
	$(ts_compile)

$(TS_OUT)/client: $(TS_DIR)/launch.sh
	@install -D $< $@

$(TS_OUT)/%.cell: $(TS_DIR)/%.cell
	@install -D -m 644 $< $@

clients-typescript: $(addprefix $(TS_OUT)/,compiled client greeter.cell conformance-typescript.cell)

# tsc is TypeScript 7. typescript-eslint needs 6, and so does the runtime's source, since 7 finds
# no types in `module.exports`.
$(TS_LINT)/package.json: $(TS_DIR)/lint/package.json
	$(ts_install)

lint-typescript: $(TS_LINT)/package.json $(wildcard $(TS_DIR)/*.ts $(TS_DIR)/lint/*) \
		$(TS_PROTOS) $(LINT_PROTOS) $(GENERATOR)
	$(call ts_stage,$(TS_LINT))
	$(call say,LINT,TypeScript) $(TS_LINT)/node_modules/.bin/prettier --check --log-level warn \
		--print-width 100 '{clients,tests/clients,tests/bench/clients}/typescript/**/*.{js,ts,json}' tests/real/models/*.ts tests/bench/graphql/mercurius man/html/search.js cells/dashboard/web/*.js
	@cp $(TS_DIR)/generated-lint/tsconfig.json $(TS_LINT)/src/gen
	@cd $(TS_LINT) && node_modules/.bin/tsc -p src/gen
	@cd $(TS_LINT) && node_modules/.bin/tsc6 && node_modules/.bin/eslint --max-warnings 0 runtime src
	@install -D -m 644 -t $(TS_LINT)/manual man/html/search.js cells/dashboard/web/*.js
	@echo '{"extends": "../tsconfig.json", "include": ["."], "compilerOptions": {"lib": ["esnext", "dom"], "types": []}}' \
		>$(TS_LINT)/manual/tsconfig.json
	@cd $(TS_LINT) && node_modules/.bin/tsc -p manual && node_modules/.bin/eslint --max-warnings 0 manual

# The runtime, generated code and the build step of pages also run on Debian 12's Node 18.
# This checks them with the compiler and the types that projects of released Cells name.
$(TS_OLDEST)/package.json: $(TS_DIR)/oldest/package.json
	$(ts_install)

.PHONY: lint-oldest-node
lint-typescript: lint-oldest-node
lint-oldest-node: $(TS_OLDEST)/package.json $(TS_DIR)/lint/api.ts $(TS_DIR)/oldest/tsconfig.json \
		$(TS_PROTOS) $(GENERATOR)
	$(call ts_stage,$(TS_OLDEST))
	@cp -R cells/web/share $(TS_OLDEST)/src
	$(call say,LINT,oldest-node) $(TS_OLDEST)/node_modules/.bin/tsc -p $(TS_OLDEST)

# The build step of the cell web, and its pages. The pages import generated modules, so the
# stories of tests/integration/web check their types.
TS_WEB := cells/web/share $(wildcard tests/bench/collab tests/real/collab tests/real/react)
TS_PAGES := clients/templates/react/web cells/examples/shop/web tests/integration/web/kinds

TS_WEB += $(wildcard tests/real/graphql/judges tests/real/chain_ethers/*.mjs)
TS_PAGES += $(wildcard tests/real/graphql/page)

.PHONY: lint-web
lint-typescript: lint-web
lint-web: $(TS_LINT)/package.json
	$(call say,LINT,web) $(TS_LINT)/node_modules/.bin/prettier --check --log-level warn \
		--print-width 100 $(TS_WEB) $(TS_PAGES)
	@rm -rf $(TS_LINT)/web $(TS_LINT)/pages && mkdir $(TS_LINT)/web $(TS_LINT)/pages
	@cp $(TS_DIR)/lint/tsconfig.json $(TS_DIR)/lint/eslint.config.js $(TS_LINT)
	@cp -R $(TS_WEB) $(TS_DIR)/web-lint/tsconfig.json $(TS_LINT)/web && cp -R --parents $(TS_PAGES) $(TS_LINT)/pages
	@cd $(TS_LINT) && node_modules/.bin/tsc -p web && node_modules/.bin/eslint --max-warnings 0 web pages
