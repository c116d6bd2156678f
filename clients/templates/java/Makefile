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

# For `cell registry publish`; see cell.mk.
PACKAGE_LISTS := pom.xml

download:
	$(MAVEN) dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=third_party

# Maven would need its plugins in the release, so javac and jar do the work.
package: build/generated
	mkdir -p target/classes target/lib
	cp third_party/*.jar target/lib
	javac --release 25 -d target/classes -cp 'target/lib/*' \
		$$(find src/main/java build/runtime/src/main/java build/generated -name '*.java' | sort)
	[ ! -d src/main/resources ] || cp -R src/main/resources/. target/classes
	cd target && { echo Class-Path:' '; printf '  %s\n' lib/*; } >manifest
	cd target/classes && find . -type f | sort | sed 's/.*/"&"/' >../files && \
		jar --create --file ../@NAME@.jar --date 1980-01-02T00:00:00Z \
		--manifest ../manifest --main-class app.Main @../files
