import { NodeSDK } from '@opentelemetry/sdk-node'
import { InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace'

/** Registers OpenTelemetry's SDK for this process. @returns The exporter that collects the ended spans. */
export function collectSpans(): InMemorySpanExporter {
  const exporter = new InMemorySpanExporter()
  new NodeSDK({
    spanProcessors: [new SimpleSpanProcessor({ exporter })],
    autoDetectResources: false,
    metricReaders: [],
    logRecordProcessors: [],
  }).start()
  return exporter
}
