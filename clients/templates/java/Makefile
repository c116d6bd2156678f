# make, make test, make run, make clean. After the first `make`, an IDE can open pom.xml.
LANGUAGE := java
include cell.mk

MAVEN ?= mvn --batch-mode --quiet

target/@NAME@.jar: pom.xml build/runtime build/generated $(shell find src/main)
	@need=$$(grep -rhoP '^// Protobuf Java Version: \K[0-9.]+' build/generated | sort -u); \
	have=$$(grep -oP '<protobuf.version>\K[0-9.]+' pom.xml); \
	printf '%s\n' $$need $$have | sort -CV || { \
		echo "your protoc needs a newer library: set protobuf.version to $$need in pom.xml" >&2; \
		exit 1; }
	@rm -rf target/lib
	$(MAVEN) package -Dmaven.test.skip
	@touch $@

build/generated: $(wildcard *.proto) build/runtime
	cell generate @ID@.proto --cell @NAME@ --language java --package app.api --output $@
	@touch $@

.PHONY: test clean
test: target/@NAME@.jar
	$(WITH_NODE) $(MAVEN) test
	@grep -h '^Tests run' target/surefire-reports/*.txt

clean:
	rm -rf build target
