ml_PROTOS += ml_job
ml_ARCHIVES += $(O)/lib/libcell-ml.a $(O)/lib/libcell-blob.a $(DUE_LIB)
ml_LIBS += -lm
ml_IMPURE += train/xgboost train/run train/schedule train/serve train/rpc train/health
