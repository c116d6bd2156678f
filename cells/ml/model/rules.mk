ml_PROTOS += ml_model
ml_CLIENT_CALLS += ml_model
ml_IMPURE += model/guard model/load model/models model/queue model/rpc model/runtime model/server
