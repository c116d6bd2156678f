# The story exports $(flags), $(libs) and $(PAYMENT).
# Only the story's cell payment has the method History; the shipped one does not count.
test: taped
	@./taped
	@cell describe payment | grep -qi history && echo running: payment || echo running:

taped: taped.c | payment
	$(CC) $(flags) -o $@ $< $(libs)

.PHONY: test payment
payment:
	@[ -n "$$CELL_TEST_REPLAY" ] || cell -q run $(PAYMENT)
