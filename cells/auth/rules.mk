auth_IMPURE += auth credential issue password revoke signer spread token
