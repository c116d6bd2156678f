// OpenTelemetry's own receiver. It prints each request as one line of OTLP's JSON.
//
//	receiver ADDRESS CERTIFICATE KEY TOKEN
//
// It speaks TLS, and refuses requests without the header "Authorization: Bearer TOKEN".
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"go.opentelemetry.io/collector/client"
	"go.opentelemetry.io/collector/component"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/consumer/consumererror"
	"go.opentelemetry.io/collector/pdata/plog"
	"go.opentelemetry.io/collector/pdata/pmetric"
	"go.opentelemetry.io/collector/pdata/ptrace"
	"go.opentelemetry.io/collector/receiver"
	"go.opentelemetry.io/collector/receiver/otlpreceiver"
	nometric "go.opentelemetry.io/otel/metric/noop"
	notrace "go.opentelemetry.io/otel/trace/noop"
	"go.uber.org/zap"
)

type host struct{}

func (host) GetExtensions() map[component.ID]component.Component { return nil }

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func printer[T any](marshal func(T) ([]byte, error)) func(context.Context, T) error {
	return func(ctx context.Context, data T) error {
		if !slices.Contains(client.FromContext(ctx).Metadata.Get("authorization"), "Bearer "+os.Args[4]) {
			return consumererror.NewPermanent(fmt.Errorf("wrong token"))
		}
		_, err := fmt.Printf("%s\n", must(marshal(data)))
		return err
	}
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	factory := otlpreceiver.NewFactory()
	config := factory.CreateDefaultConfig()
	must(0, confmap.NewFromStringMap(map[string]any{"protocols::http": map[string]any{
		"endpoint":         os.Args[1],
		"include_metadata": true,
		"tls":              map[string]any{"cert_file": os.Args[2], "key_file": os.Args[3]},
	}}).Unmarshal(config))
	settings := receiver.Settings{
		ID: component.NewID(factory.Type()),
		TelemetrySettings: component.TelemetrySettings{
			Logger:         zap.NewNop(),
			MeterProvider:  nometric.NewMeterProvider(),
			TracerProvider: notrace.NewTracerProvider(),
		},
	}

	// The three signals share one receiver.
	must(factory.CreateTraces(ctx, settings, config,
		must(consumer.NewTraces(printer((&ptrace.JSONMarshaler{}).MarshalTraces)))))
	must(factory.CreateMetrics(ctx, settings, config,
		must(consumer.NewMetrics(printer((&pmetric.JSONMarshaler{}).MarshalMetrics)))))
	shared := must(factory.CreateLogs(ctx, settings, config,
		must(consumer.NewLogs(printer((&plog.JSONMarshaler{}).MarshalLogs)))))
	must(0, shared.Start(ctx, host{}))
	<-ctx.Done()
	must(0, shared.Shutdown(context.Background()))
}
