nucleus_PROTOS := deploy
# The places where the loop, the clock and other cells are.
nucleus_IMPURE := local peers distances cluster singleton foreign
nucleus_IMPURE += agent/admit agent/files agent/match agent/meter agent/summon
nucleus_VERBS := topology discover
nucleus_MAX_KIB := 800
nucleus_IMPURE += checks
