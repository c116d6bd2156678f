package cell

import (
	"context"
	"strings"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const channelOps = 2

// A process is one cell, so it has one health and one log level.
var (
	healthReason atomic.Value // string
	logLevelHook atomic.Value // func(string)
)

// SetHealth tells "cell health" why this cell cannot do its work. An empty reason
// makes the cell healthy again.
func SetHealth(reason string) { healthReason.Store(cleanText(reason, errorTextMax)) }

// OnLogLevel sets the function that runs when an operator changes the cell's log
// level to "err", "warn", "info" or "debug". With Go 1.22 or later, the initial
// function sets the level of the default logger of log/slog.
func OnLogLevel(hook func(level string)) { logLevelHook.Store(hook) }

// opsHandlers returns the methods of cell.ops.v1.Ops that cell-host passes on.
func opsHandlers(services []Service, drain func()) []Handler {
	return []Handler{
		opsHandler("Ping", func(request []byte) ([]byte, error) { return request, nil }),
		opsHandler("Health", func([]byte) ([]byte, error) { return healthReport(), nil }),
		opsHandler("Schema", func([]byte) ([]byte, error) { return schemaReport(services), nil }),
		opsHandler("SetLogLevel", func(request []byte) ([]byte, error) { return nil, setLogLevel(request) }),
		opsHandler("Drain", func([]byte) ([]byte, error) { drain(); return nil, nil }),
	}
}

func opsHandler(name string, f func(request []byte) ([]byte, error)) Handler {
	method := newMethodInfo("cell.ops.v1.Ops/"+name, MethodOptions{Channel: channelOps})
	serve := func(_ context.Context, _ *call, request []byte) ([]byte, error) { return f(request) }
	return Handler{method: &method, serve: serve}
}

func healthReport() []byte {
	const fieldHealthy, fieldReason = 1, 2
	if reason, _ := healthReason.Load().(string); reason != "" {
		return appendField(nil, fieldReason, reason)
	}
	return protowire.AppendVarint(protowire.AppendTag(nil, fieldHealthy, protowire.VarintType), 1)
}

func schemaReport(services []Service) (report []byte) {
	const fieldDescriptorSet, fieldServices = 1, 3
	var sets string
	for _, service := range services {
		sets += service.Schema
		report = appendField(report, fieldServices, service.Name)
	}
	return appendField(report, fieldDescriptorSet, sets)
}

func setLogLevel(request []byte) error {
	// A cell.ops.v1.LogLevel has the same encoding as a StringValue.
	spec, err := decode[*wrapperspb.StringValue](request, InvalidArgument)
	hook, _ := logLevelHook.Load().(func(string))
	for _, level := range strings.Split(spec.GetValue(), ",") {
		// SUBSYSTEM=LEVEL is only for the host's own log.
		if hook != nil && level != "" && !strings.Contains(level, "=") {
			hook(level)
		}
	}
	return err
}

func appendField(b []byte, field protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(b, field, protowire.BytesType), value)
}
