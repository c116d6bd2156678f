payment_ARCHIVES := $(O)/lib/libcell-payment.a $(DUE_LIB)
payment_CLIENT_USES := jobs
payment_PROTOS += payment_admin
payment_IMPURE := account admin batch compare endpoint feed follow settle stripe sweep
payment_MAX_KIB := 1190
