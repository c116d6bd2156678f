auth_PROTOS := issue signer
auth_IMPURE += auth credential issue password restored retry revoke signer spread token
auth_IMPURE += review walk
auth_HEADERS := gnutls/gnutls.h
auth_DEBS := libgnutls28-dev
auth_MAX_KIB := 1180
