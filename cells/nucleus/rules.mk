# The places where the loop, the clock and other cells are.
nucleus_IMPURE := local peers distances cluster singleton foreign
nucleus_VERBS := topology discover deploy
