# The example shop on three servers, and its peer in Go. shop.sh builds the shop, since that needs a node.

$(BENCH_OUT)/shop-%: $(wildcard tests/bench/shop/go/go.* tests/bench/shop/go/*/*)
	@mkdir -p $(@D)
	$(call say,GO,$@) cd tests/bench/shop/go && $(GO) build -buildvcs=false -o $(abspath $@) ./$*

# OTHER names a build to compare with. SHOP has options that shop.sh -h lists.
.PHONY: bench-shop
bench-shop: all $(BENCH_OUT)/shop-peer $(BENCH_OUT)/shop-load $(BENCH_OUT)/kv_load
	O=$(O) tests/bench/shop.sh $(if $(OTHER),-b '$(OTHER)') $(SHOP)
