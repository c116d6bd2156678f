# The places where the loop, the clock and other cells are.
autoscaler_IMPURE := audit survey turn
autoscaler_VERBS := deploy scale swap restart rollout drain app
autoscaler_LIBS := -lm
autoscaler_MAX_KIB := 1590
# Its command reads the marks in a schema.
autoscaler_ARCHIVES := $(COMMAND_LIB)
