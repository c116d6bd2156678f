auth_IMPURE += auth password
