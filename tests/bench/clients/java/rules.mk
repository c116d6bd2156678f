# JAVAC, JAVA_RUNTIME and MAVEN_DEPENDENCY come from tests/clients/java/rules.mk.

JAVA_BENCH := tests/bench/clients/java
JAVA_BENCH_OUT := $(BENCH_CLIENTS_OUT)/java

bench-clients-java: $(addprefix $(JAVA_BENCH_OUT)/,compiled client grpc-server bench-java.cell)

$(JAVA_BENCH_OUT)/client $(JAVA_BENCH_OUT)/grpc-server: $(JAVA_BENCH)/start.sh
	@install -D $< $@

$(JAVA_BENCH_OUT)/bench-java.cell: $(JAVA_BENCH)/bench-java.cell
	@install -D -m 644 $< $@

$(JAVA_BENCH_OUT)/fetched: $(JAVA_BENCH)/pom.xml
	@sh scripts/check-toolchain.sh java maven
	@rm -rf $(@D)/lib
	$(call say,MVN,$(@D)/lib) $(MAVEN_DEPENDENCY):copy-dependencies -f $< -DoutputDirectory=$(abspath $(@D)/lib)
	@touch $@

$(JAVA_BENCH_OUT)/compiled: $(JAVA_RUNTIME) $(wildcard $(JAVA_BENCH)/*.java) tests/bench/bench.proto \
		$(GENERATOR) $(JAVA_BENCH_OUT)/fetched
	@$(GENERATE) -q tests/bench/bench.proto -l java -o $(@D)/generated
	$(call say,JAVAC,$(@D)/classes) $(JAVAC) --release 25 -cp '$(@D)/lib/*' -d $(@D)/classes \
		$(filter %.java,$^) $(@D)/generated/cells/bench/*.java
	@touch $@
