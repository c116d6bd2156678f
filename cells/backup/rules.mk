backup_VERBS := restore
backup_SHARED := yes
# Every build has the commands, so scripts/check-deps.sh requires their libraries.
backup_CMD_ARCHIVES := $(S3_LIB)
backup_CMD_LIBS := $(call pkg_libs,libarchive) $(S3_LIBS)
backup_IMPURE := program schedule session tar_read tar_write
backup_MAX_KIB := 1180
