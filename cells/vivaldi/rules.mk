vivaldi_LIBS := -lm
vivaldi_CMD_LIBS := -lm
# The place where the gateway, the loop and the clock are.
vivaldi_IMPURE := attend
vivaldi_MAX_KIB := 400
