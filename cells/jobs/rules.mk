jobs_IMPURE := book flight look mesh passed runs zone
jobs_ARCHIVES := $(O)/lib/libcell-jobs.a
jobs_MAX_KIB := 900
