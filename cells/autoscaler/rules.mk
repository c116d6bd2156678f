# The places where the loop, the clock and other cells are.
autoscaler_IMPURE := audit locate survey turn
autoscaler_VERBS := deploy scale swap restart rollout drain app place exec
autoscaler_LIBS := -lm
autoscaler_SHARED := yes
autoscaler_MAX_KIB := 2010
# Its command reads the marks in a schema.
autoscaler_ARCHIVES := $(COMMAND_LIB)
