# The story exports $(flags), $(libs) and $(PAYMENT).
test: taped
	@./taped
	@cell ps | grep -o payment | xargs echo running:

taped: taped.c | payment
	$(CC) $(flags) -o $@ $< $(libs)

.PHONY: test payment
payment:
	@[ -n "$$CELL_TEST_REPLAY" ] || cell -q run $(PAYMENT)
