jobs_CMD_ARCHIVES += $(O)/lib/libcell-jobs.a
jobs_IMPURE := compat delivery dispatch expire handle job mesh program queue runs schedule stand_in
jobs_ARCHIVES := $(O)/lib/libcell-jobs.a
jobs_PROTOS += jobs_cancel
jobs_MAX_KIB := 1000
