//go:build race

package cell

// The race detector turns off some optimisations.
func init() { allocationsMax += 2 }
