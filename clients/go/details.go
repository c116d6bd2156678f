package cell

// WithEncodedDetails is like [WithDetails], for details in the form that [Details] returns.
func WithEncodedDetails(err error, details ...Entry) error {
	if err == nil {
		return nil
	}
	failure := toError(err)
	for _, detail := range details {
		if list := appendEntry([]byte(failure.details), detail); len(list) <= listMax {
			failure.details = string(list)
		}
	}
	return failure
}
