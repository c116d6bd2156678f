ml_MAX_KIB := 1300
# It reads JSON with the code of the commands.
ml_ARCHIVES += $(COMMAND_LIB)
ml_ON_REQUEST := yes
ml_TEST_DEBS := libxgboost0
