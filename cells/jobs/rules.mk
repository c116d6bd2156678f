jobs_CMD_ARCHIVES += $(O)/lib/libcell-jobs.a
jobs_IMPURE := aliases clock compat cut delivery dispatch ending expire handle hold inventory job mesh moves notes program queue remote renames replayed rpc_change rpc_read runs schedule stand_in suspects
jobs_ARCHIVES := $(O)/lib/libcell-jobs.a $(DUE_LIB) $(MEMBERSHIP_LIB)
jobs_PROTOS += jobs_cancel
jobs_MAX_KIB := 1300
