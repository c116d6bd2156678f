// Package describe shows what a Go program sees in a message, as conformance.proto specifies.
package describe

import (
	"fmt"
	"math"
	"strings"

	pb "celltest/gen/conformance"
)

const absent = "-"

// Values returns the description of v.
func Values(v *pb.Values) string {
	return strings.Join([]string{
		number(v.FInt32), number(v.FInt64), number(v.FUint32), number(v.FUint64),
		number(v.FSint32), number(v.FSint64), number(v.FFixed32), number(v.FFixed64),
		number(v.FSfixed32), number(v.FSfixed64), boolean(v.FBool),
		float(v.FFloat), double(v.FDouble), text(v.FString), text(string(v.FBytes)), number(v.Color),
		optional(v.MaybeNumber, number[int32]), optional(v.MaybeText, text), message(v.Child),
		list(v.Numbers, number[int64]), list(v.Doubles, double), list(v.Texts, text),
		list(v.Colors, number[pb.Values_Color]), list(v.Children, message),
		entries(v.ByName, text, number[uint64]), entries(v.ByNumber, number[int64], message),
		choice(v),
	}, " ")
}

func number[T ~int32 | int64 | uint32 | uint64](n T) string { return fmt.Sprintf("%d", n) }

func text(s string) string { return fmt.Sprintf("x%x", s) }

func boolean(b bool) string {
	if b {
		return "1"
	}
	return "0"
}

func float(f float32) string {
	if math.IsNaN(float64(f)) {
		return "nan"
	}
	return number(math.Float32bits(f))
}

func double(f float64) string {
	if math.IsNaN(f) {
		return "nan"
	}
	return number(math.Float64bits(f))
}

func message(v *pb.Values) string {
	if v == nil {
		return absent
	}
	return "(" + Values(v) + ")"
}

func optional[T any](value *T, show func(T) string) string {
	if value == nil {
		return absent
	}
	return show(*value)
}

func list[T any](values []T, show func(T) string) string {
	var items []string
	for _, value := range values {
		items = append(items, show(value))
	}
	return "[" + strings.Join(items, ",") + "]"
}

func entries[K comparable, V any](m map[K]V, key func(K) string, value func(V) string) string {
	var keys []K
	for k := range m {
		keys = append(keys, k)
	}
	return list(keys, func(k K) string { return key(k) + ":" + value(m[k]) })
}

func choice(v *pb.Values) string {
	members := []string{absent, absent, absent}
	switch c := v.Choice.(type) {
	case *pb.Values_OneNumber:
		members[0] = number(c.OneNumber)
	case *pb.Values_OneText:
		members[1] = text(c.OneText)
	case *pb.Values_OneChild:
		members[2] = message(c.OneChild)
	}
	return strings.Join(members, " ")
}
