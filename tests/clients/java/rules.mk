# The tests use plain javac and Debian's jars. Maven only fetches the jars of `make lint`.

JAVA_OUT := $(CLIENTS_OUT)/java
JAVA_RUNTIME := $(wildcard clients/java/src/main/java/cell/*.java)
JAVA_LIBRARY := $(JAVA_RUNTIME) $(wildcard clients/java/src/test/java/cell/*.java)
JAVA_SOURCES := $(JAVA_LIBRARY) $(wildcard tests/clients/java/*.java)
JAVA_QUICK := $(shell grep '^-' tests/clients/java/quick.args)
JAVAC := javac $(JAVA_QUICK:%=-J%) -proc:none -encoding ascii
MAVEN := MAVEN_OPTS="$(JAVA_QUICK) $${MAVEN_OPTS:-}" mvn -B -q
MAVEN_DEPENDENCY := $(MAVEN) org.apache.maven.plugins:maven-dependency-plugin:3.11.0

JAVA_COPIES := $(patsubst tests/clients/java/%,$(JAVA_OUT)/%,$(wildcard tests/clients/java/*.cell tests/clients/java/*.args))
clients-java: $(JAVA_OUT)/compiled $(JAVA_COPIES) $(JAVA_OUT)/client $(JAVA_OUT)/client-async

$(JAVA_COPIES): $(JAVA_OUT)/%: tests/clients/java/%
	@install -D -m 644 $< $@

$(JAVA_OUT)/client $(JAVA_OUT)/client-async: tests/clients/java/client.sh
	@install -D $< $@

# Inline string concatenation shortens the start of each JVM.
$(JAVA_OUT)/compiled: $(JAVA_SOURCES) $(GENERATOR) $(CONFORMANCE_PROTO) $(DEPOT_PROTO) proto/greeter.proto proto/mail.proto proto/common.proto
	@sh scripts/check-toolchain.sh java
	@rm -rf $(@D)/classes $(@D)/generated
	@$(GENERATE) -q proto/greeter.proto -l java -o $(@D)/generated
	@$(GENERATE) -q $(CONFORMANCE_PROTO) -l java -o $(@D)/generated
	@$(GENERATE) -q proto/mail.proto -l java -o $(@D)/generated
	@$(GENERATE) -q $(DEPOT_PROTO) -l java -o $(@D)/generated
	$(call say,JAVAC,$(@D)/classes) $(JAVAC) --release 25 -XDstringConcat=inline -d $(@D)/classes \
		-cp /usr/share/java/protobuf.jar:/usr/share/java/junit4.jar \
		$(JAVA_SOURCES) $(@D)/generated/cells/*/*.java
	@touch $@

JAVA_PROTOBUF_VERSION := $(shell sed -n 's,.*<protobuf.version>\(.*\)<.*,\1,p' clients/java/pom.xml)
JAVA_PROTOBUF := $(JAVA_OUT)/jars/protobuf-java-$(JAVA_PROTOBUF_VERSION).jar
JAVA_FORMAT := $(JAVA_OUT)/jars/google-java-format-2.0.0-all-deps.jar

# One after the other: Maven does not lock its local repository.
$(JAVA_PROTOBUF) $(JAVA_FORMAT) &:
	@sh scripts/check-toolchain.sh java maven
	$(call say,MVN,$(@D)) for jar in com.google.protobuf:protobuf-java:$(JAVA_PROTOBUF_VERSION) \
		com.google.googlejavaformat:google-java-format:2.0.0:jar:all-deps; do \
		$(MAVEN_DEPENDENCY):copy -Dartifact=$$jar -DoutputDirectory=$(abspath $(@D)) || exit 1; \
	done

JAVA_LINT := $(JAVAC) -J-Xms1g -Xlint:all -Werror -Xdoclint:all,-missing -Xdoclint/package:cell \
	-d $(JAVA_OUT)/lint/classes -cp $(JAVA_OUT)/lint/classes:$(JAVA_PROTOBUF):/usr/share/java/junit4.jar

# javac warns of the field that protoc writes for a oneof. Debian's protoc does not yet mark it.
JAVA_MARK_ONEOFS := /^ *private int .*Case_ = 0;$$/{n;s/private java.lang.Object/@SuppressWarnings("serial") &/}

# Projects of earlier releases compile the runtime and the generated code for Java 17.
lint-java: $(GENERATOR) $(JAVA_PROTOBUF) $(JAVA_FORMAT)
	$(call say,LINT,java) java $(JAVA_QUICK) -jar $(JAVA_FORMAT) --dry-run --set-exit-if-changed \
		$(JAVA_SOURCES) $(wildcard tests/bench/clients/java/*.java)
	@rm -rf $(JAVA_OUT)/lint && mkdir -p $(JAVA_OUT)/lint/classes
	@for proto in $(LINT_PROTOS) tests/clients/java/clashes.proto; do \
		$(GENERATE) -q $$proto -l java -p cells.$$(basename $$proto .proto) -o $(JAVA_OUT)/lint || exit 1; \
	done
	@sed -i '$(JAVA_MARK_ONEOFS)' $(JAVA_OUT)/lint/cells/*/*.java
	@$(JAVA_LINT) --release 17 $(JAVA_LIBRARY) $(JAVA_OUT)/lint/cells/*/*.java
	@$(JAVA_LINT) --release 25 $(filter-out $(JAVA_LIBRARY),$(JAVA_SOURCES))
