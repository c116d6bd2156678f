blob_PKGS += expat
blob_PROTOS += blob_s3
blob_ARCHIVES += $(S3_LIB)
blob_CMD_ARCHIVES += $(S3_LIB)
blob_IMPURE += s3/check s3/rpc s3/setting s3/store
