# How hard the compiler works on each file of the product. All that is not named here gets -O2.
# Optimizing takes two thirds of a build, and reading headers a quarter.

# ---- -Oz, the smallest, for declarations and their checks. It wins over -Os. ----

TINY_SOURCES := $(wildcard cells/cache/macro*.c cells/cache/cmd*.c cells/postgres/macros/*.c cells/postgres/sql/ddl*.c \
	$(patsubst %,core/tables/table-server/%.c,crud* emit* external/* migrate_judge read read_* driver/provi*))
TINY_OBJECTS := $(call objects,$(TINY_SOURCES))
# gcc has that level from version 12 on.
TINY_LEVEL := $(or $(call if_taken,-Oz),-Os)

# ---- -Os, where size counts more than speed ----

# These parse arguments and wait for answers.
SMALL_SOURCES := $(wildcard core/commands/cell/*.c core/commands/cell/cli/*.c core/commands/cell/node/*.c cells/*/cmd*.c cells/*/cmd/*.c)
SMALL_SOURCES += $(BACKUP_HOOKS)
# These run once for a start, a release or a check of health.
SMALL_SOURCES += $(wildcard $(patsubst %,cells/postgres/%.c,catalog deployed external main partition pg/conf restored upgrade \
	rpc/exec rpc/order rpc/query_declared rpc/reorder* rpc/reseal rpc/triggers rpc/twophase rpc/violation sql/view))
SMALL_SOURCES += $(patsubst %,cells/stream/%.c,inventory leftovers outdated renames survey trial)
SMALL_SOURCES += $(wildcard core/tables/table-server/rules*.c cells/celldb/checks.c)
SMALL_SOURCES += $(patsubst %,cells/gateway/%.c,health history join main marks store store_text \
	clock_jump clocks dial listen membership nearby rpc server twin discovery/announce discovery/multicast \
	discovery/reach federation/listing nat/rpc nat/settings \
	roster/exchange roster/record roster/servers roster/token roster/vote)
# Of the nucleus, only this sorts the whole mesh.
NUCLEUS_FAST := cells/nucleus/directory/order.c
SMALL_SOURCES += $(filter-out $(NUCLEUS_FAST) cells/nucleus/cmd%,$(wildcard cells/nucleus/*.c cells/nucleus/*/*.c))
SMALL_SOURCES += $(patsubst %,cells/jobs/%.c,aliases clock compat declared erase hold inventory main moves \
	notes program remote renames request stand_in)
# It runs once for a cursor, which then waits for its database.
SMALL_SOURCES += core/runtime/table-client/table_find.c
# These start an engine, or look after its outboxes.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/%.c,outbox driver/driver driver/entries)
# No request waits for these, and -Os makes them smaller than -Og.
SMALL_SOURCES += $(filter-out cells/autoscaler/cmd%,$(wildcard cells/autoscaler/*.c))
# These serve the owner, or wait for other servers.
SMALL_SOURCES += $(wildcard core/shared/libcelldue/*.c) $(patsubst %,cells/market/%.c,admin expiry prune settle sweep sync)
# Each request waits far longer for a commit, and for Stripe.
SMALL_SOURCES += $(filter-out cells/payment/cmd%,$(wildcard cells/payment/*.c))
# Each request waits far longer for a password's hash, or for a commit.
SMALL_SOURCES += $(patsubst %,cells/auth/%.c,factor/enrol factor/factor factor/judge factor/totp users/nodes) \
	$(wildcard cells/auth/signup/*.c)
# These serve the owner, or wait for the disk and for other servers.
SMALL_SOURCES += $(patsubst %,cells/secret/%.c,copies grants health record rpc store vault) \
	$(wildcard core/commands/cell/app/*.c)
# These serve the owner, a release or a forget.
SMALL_SOURCES += $(patsubst %,cells/auth/%.c,restored retry review walk factor/demand conf oidc/settings store users/accounts users/admin users/holder users/reseal)
SMALL_SOURCES += $(patsubst %,cells/blob/%.c,erase holder inventory release rename)
SMALL_SOURCES += $(patsubst %,cells/collab/%.c,admin holder older subject yjs/exact)
SMALL_SOURCES += $(patsubst %,cells/blob/%.c,backup collect main orphans program repair rotate upkeep)
SMALL_SOURCES += $(patsubst %,cells/mail/%.c,admin compile health main template urgent)
SMALL_SOURCES += cells/gateway/keys.c cells/gateway/roster/lost.c cells/gateway/roster/succession.c cells/secret/rotate.c
# These expand the macros of the cache, or serve a miss, a change or a purge.
SMALL_SOURCES += $(wildcard $(patsubst %,cells/cache/%.c,macro* until main metrics cdn redis relay rpc scope sessions tunnel)) \
	$(patsubst %,cells/cache/client/%.c,cdn expiry flight image invalidate memoize name needs preload purger session watch)
# These run once in a round of alerts.
SMALL_SOURCES += $(filter-out cells/alert/cmd%,$(wildcard cells/alert/*.c))
# It waits for the network, and libraries do its hashing and parsing.
SMALL_SOURCES += $(wildcard core/shared/libcells3/*.c)
# These wait for the disk, and libraries do their hashing and packing.
SMALL_SOURCES += $(filter-out cells/backup/cmd%,$(wildcard cells/backup/*.c))
SMALL_SOURCES += $(wildcard cells/stream/backup*.c) $(patsubst %,cells/celldb/%.c,raft/history upkeep/export)
SMALL_SOURCES += $(patsubst %,cells/celldb/%.c,raft/stage rpc/table_lock engine/branch storage/pieces)
# These expand the macros of tables, and check and plan migrations.
SMALL_SOURCES += $(wildcard cells/mongo/provision/*.c cells/postgres/macros/*.c cells/sqlite/macros/*.c \
	cells/mongo/external/*.c cells/sqlite/external.c cells/sqlite/file/describe.c \
	$(patsubst %,cells/postgres/%.c,macros sql/ddl* sql/retype pg/connect) \
	$(patsubst %,cells/celldb/%.c,macros rpc/alter rpc/provision* engine/alter engine/alter_rename) \
	$(patsubst %,core/tables/table-server/%.c,crud* declare emit* exec* sql_enum macro* migrate migrate_interim migrate_judge \
	expression_type migrate_coexists migrate_print mode_check read read_* rename* schema_check signature* \
	driver/external* external/* driver/net_park driver/provi* driver/sweep driver/times))
# These name types, read literals, and convert the values of a migration.
SMALL_SOURCES += $(patsubst %,cells/postgres/sql/%.c,retype_exact type_name type_viewer types) \
	$(patsubst %,core/tables/table-server/%.c,migrate_convert migrate_exact time_form value_json value_parse) \
	cells/celldb/query/exact.c
# These read the text of a statement or a declaration, or serve the owner of an engine.
SMALL_SOURCES += $(wildcard $(patsubst %,core/tables/table-server/%.c,answer atomic column_note expression expression_sql float_member grant \
	literal mode nested_shape number persist personal_sql* reader seal_file specialize sql_outline text token \
	driver/checks driver/column_order driver/database driver/deployed driver/inventory driver/keys driver/misread driver/rotate))
# Each of their steps waits for PostgreSQL.
SMALL_SOURCES += $(patsubst %,cells/postgres/%.c,pg/error replica rpc rpc/adopted rpc/hold rpc/hold_address rpc/hold_attempt rpc/hold_pool rpc/locks \
	rpc/assumed rpc/blind rpc/broken rpc/excluded rpc/next rpc/query rpc/recheck rpc/watch rpc/whole rpc/zone sql/whole)
# These serve the catalog, watches, reads behind triggers, and prepared transactions.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/driver/%.c,catalog trial watch) cells/postgres/rpc/prepared.c
# Only some tables need these, and each step waits for a database.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/driver/%.c,by_key_sum convert float_search reference) \
	$(patsubst %,cells/postgres/rpc/%.c,generated limits)
# These put statements together or in order, which takes far less time than running them.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/driver/%.c,links net_order sql) cells/postgres/rpc/log.c
# It waits for the change log of a database.
SMALL_SOURCES += core/tables/table-server/driver/written.c
# These bind a table once, or run once for a page of a scan or for a wait.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/driver/%.c,scan turn view) \
	$(patsubst %,cells/postgres/%.c,rpc/scan rpc/skew rpc/trip sql/statement)
# These make the text of a statement, or order the writes of a transaction, for a database.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/driver/%.c,net net_late net_rebase net_rows net_triggers returned) \
	$(patsubst %,cells/postgres/sql/%.c,batch sql)
# Only changes of lists and nested values need these, and each waits for a database.
SMALL_SOURCES += $(wildcard core/tables/table-server/merge/*.c) cells/mongo/document/merge.c
# These write C text during a build, and the compiler takes far longer to read it.
SMALL_SOURCES += $(wildcard core/compiler/libcellgen/*.c)
# Libraries do the hashing and the encryption for these.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/%.c,personal personal_row seal)
# These send the steps of a transaction, and wait for PostgreSQL.
SMALL_SOURCES += $(patsubst %,cells/postgres/%.c,pg/pg rpc/attempt rpc/commit rpc/effects rpc/group rpc/lone rpc/trip_read rpc/trip_write)
# These serve a tap, a migration or a caller that waits its turn.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/%.c,migrate_shared tapped turns)
# These run once for a request, which then waits for a database.
SMALL_SOURCES += $(patsubst %,core/tables/table-server/driver/%.c,by_key by_key_read commit query reading request) \
	cells/postgres/rpc/batch.c cells/postgres/pg/statement.c
# These load a schema, or check a document that is then cached.
SMALL_SOURCES += $(wildcard $(patsubst %,cells/graphql/%.c,binding/abstract binding/api binding/shape binding/types \
	execution/introspect graph language/*))
# These serve a declaration, a release, a schedule or the owner.
SMALL_SOURCES += $(patsubst %,cells/stream/%.c,declare erase fit merge move release report) \
	$(patsubst %,cells/http/%.c,follow grpc/reflection site/order site/sites) $(patsubst %,cells/jobs/%.c,cron cut rpc_change rpc_read) \
	$(patsubst %,cells/celldb/%.c,move/mover move/order move/plan move/rows move/service move/transfer raft/audit raft/keys rpc/admin rpc/history)
SMALL_OBJECTS := $(call objects,$(filter-out $(TINY_SOURCES) core/commands/cell/cli/csv%,$(SMALL_SOURCES)))
# Several commands link these codecs, and no request waits for them.
SMALL_OBJECTS += $(patsubst %,$(O)/obj/gen/%.cell.o,alert autoscaler backup celldb config database deploy deploy_check due gateway \
	gateway_alarms gateway_keys locator majority mesh payment payment_admin postgres record registry secret tables_backup telemetry topics_backup vivaldi witness \
	$(filter ops_%,$(PROTOS)))
# These wait far longer for a commit, or for the disk.
SMALL_OBJECTS += $(O)/obj/gen/reader.cell.o $(O)/obj/gen/running.cell.o
# Their requests wait far longer for the network.
SMALL_OBJECTS += $(O)/obj/gen/egress.cell.o $(O)/obj/gen/mail.cell.o
SMALL_OBJECTS += $(O)/obj/gen/node_files.cell.o $(call objects,core/kernel/launch/node_files.c)
SMALL_OBJECTS += $(O)/obj/gen/held.cell.o $(call objects,core/kernel/launch/held.c)
# A hit in the process uses no codec, and a miss waits far longer for the cell.
SMALL_OBJECTS += $(O)/obj/gen/cache.cell.o
# The program in another language takes far longer than these.
SMALL_OBJECTS += $(call objects,$(wildcard core/commands/cell-host/assist/*.c)) $(ASSIST_PROTOS:%=$(O)/obj/gen/%.cell.o)

# ---- -Og, which compiles fastest, for what no request waits for ----

QUICK_SOURCES := $(wildcard cells/*/macros.c cells/*/macros/*.c cells/*/checks.c \
	$(patsubst %,cells/%/*.c,chaos codegen codegen/* dashboard http/openapi) \
	$(patsubst %,cells/registry/%/*.c,build git index package release resolve serve trust) \
	$(patsubst %,core/commands/%/*.c,project cell/remote cell/scaffold) \
	core/kernel/launch/*.c core/compiler/protoc-gen-cell/*.c)
# A codec then compiles in a third of the time, and is a third smaller.
QUICK_PROTOS := %_admin %_marks ops auth bft clocks codegen consensus \
	figures http issue logs macro ml move oidc \
	security security_keys shard signup split sqlite upkeep
QUICK_OBJECTS := $(filter-out $(TINY_OBJECTS) $(SMALL_OBJECTS),$(call objects,$(QUICK_SOURCES))) \
	$(patsubst %,$(O)/obj/gen/%.cell.o,$(filter $(QUICK_PROTOS),$(PROTOS)))

ifeq ($(SAN),)
$(TINY_OBJECTS): private LEVEL := $(TINY_LEVEL)
$(SMALL_OBJECTS): private LEVEL := -Os
$(QUICK_OBJECTS): private LEVEL := -Og
LEVELS := $(sort $(TINY_OBJECTS:$(O)/obj/%=%$(TINY_LEVEL)) $(SMALL_OBJECTS:$(O)/obj/%=%-Os) \
	$(QUICK_OBJECTS:$(O)/obj/%=%-Og))
endif

# ---- An object is built again when its level changes ----

LEVELS_BUILT := $(file <$(O)/obj/levels)
LEVELS_CHANGED := $(filter-out $(LEVELS_BUILT),$(LEVELS)) $(filter-out $(LEVELS),$(LEVELS_BUILT))
STALE_OBJECTS := $(sort $(addsuffix .o,$(basename $(LEVELS_CHANGED))))
ifneq ($(STALE_OBJECTS),)
# They are removed, since this goal may not need them all.
$(O)/obj/levels: FORCE
	@mkdir -p $(@D)
	@cd $(@D) && rm -f $(STALE_OBJECTS)
	@echo $(LEVELS) >$@
$(STALE_OBJECTS:%=$(O)/obj/%): FORCE | $(O)/obj/levels
endif

# ---- A precompiled header for each level ----

# It saves a tenth of the build. ccache does not keep what is compiled with one, and clang
# refuses one with other flags. `make lint` does without, so it finds a missing include.
ifeq ($(IS_CLANG)$(findstring ccache,$(CC) $(realpath $(shell command -v $(firstword $(CC))))),)
PRECOMPILED_HEADERS := $(patsubst %,$(O)/obj/precompiled%.h.gch,$(if $(SAN),-Og,$(sort -O2 $(TINY_LEVEL) -Os -Og)))
$(PRECOMPILED_HEADERS): $(O)/obj/precompiled%.h.gch: core/precompiled.h $(O)/flags
	@mkdir -p $(@D)
	@cp $< $(@:.gch=)
	$(call say,GEN,$@) $(CC) $(CELL_CPPFLAGS) $(CPPFLAGS) $(CELL_CFLAGS) $* $(CFLAGS) \
		-MMD -MF $(@:.gch=.d) -MT $@ -o $@ $<
-include $(wildcard $(PRECOMPILED_HEADERS:.gch=.d))

# libcell has more debug data than the header. Run-time libraries compile as they would for a user.
PRECOMPILED_OMITS := $(O)/obj/core/runtime/libcell/% $(foreach c,$(CLIENTS),$(O)/obj/cells/$(c)/client/%)
PRECOMPILED_USERS := $(filter-out $(PRECOMPILED_OMITS) $(SYMBOLS)/% $(BOOT_OBJECTS), \
	$(filter $(O)/obj/core/% $(O)/obj/cells/%,$(sort $(ALL_OBJECTS))))
$(PRECOMPILED_USERS): $(PRECOMPILED_HEADERS)
$(PRECOMPILED_USERS): private PRECOMPILED = -include $(O)/obj/precompiled$(or $(LEVEL),$(OPTIMIZE)).h
endif
