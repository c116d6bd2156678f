nucleus_PROTOS := config deploy deploy_check majority witness
# The places where the loop, the clock and other cells are.
nucleus_IMPURE := local peers distances cluster server singleton foreign majority
nucleus_IMPURE += agent/admit agent/files agent/match agent/meter agent/summon agent/witness
nucleus_VERBS := topology discover
nucleus_MAX_KIB := 1020
nucleus_IMPURE += checks agent/rpc agent/declare agent/retain agent/rules_running
nucleus_IMPURE += agent/rules_starts agent/spill
nucleus_IMPURE += config/check config/copy config/files config/rpc config/share config/sync config/task
