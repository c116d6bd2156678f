blob_IMPURE += web/permit web/web web/variant web/variant_file
blob_PROTOS += blob_web
blob_CLIENT_CALLS += blob_web
