auth_PROTOS += signup
auth_ARCHIVES += $(O)/lib/libcell-mail.a
auth_IMPURE += signup/confirm signup/pages signup/send signup/settings signup/signup
auth_IMPURE += signup/account_pages signup/address
