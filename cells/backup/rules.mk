backup_VERBS := restore
backup_PROTOS := alert
backup_SHARED := yes
backup_ARCHIVES := $(DUE_LIB)
# Every build has the commands, so scripts/check-deps.sh requires their libraries.
backup_CMD_ARCHIVES := $(S3_LIB)
backup_CMD_LIBS := $(call pkg_libs,libarchive) $(S3_LIBS)
backup_IMPURE := checks last program schedule session shipping stand_in state successor tar_read tar_write watcher watcher_ledger watcher_metrics
backup_MAX_KIB := 1550

# The command has the hooks of all cells, also of those that are left out.
BACKUP_HOOKS := $(sort $(wildcard cells/*/backup_hooks.c))
BACKUP_HOOK_NAMES := $(BACKUP_HOOKS:cells/%/backup_hooks.c=%_backup_hooks)
backup_CMD_SOURCES := $(BACKUP_HOOKS)
$(O)/gen/backup_hooks.list.h: FORCE
	@mkdir -p $(@D)
	@{ printf 'extern const struct backup_hooks %s;\n' $(BACKUP_HOOK_NAMES); \
		echo '#define BACKUP_HOOKS_AND_NULL $(BACKUP_HOOK_NAMES:%=&%,) NULL'; } >$@.$$$$ && \
		if cmp -s $@.$$$$ $@; then rm $@.$$$$; else mv $@.$$$$ $@; fi
GENERATED_HEADERS += $(O)/gen/backup_hooks.list.h
