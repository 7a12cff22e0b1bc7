using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Alerting.Outputs.Exporters;
using ClusterMonitor.Seed.Alerting.Outputs.Exporters.Otlp;

namespace ClusterMonitor.Seed.Tests.Alerting.Outputs;

[Slow]
public sealed class OtlpOutputTests : AkkaTestKit, IDisposable
{
    private static readonly MetricSchema Schema = new(
    [
        CreateGauge("system.cpu.utilization", "1", -4, ("state", "user")),
        CreateGauge("system.cpu.utilization", "1", -4, ("cpu", "0"), ("state", "user")),
        CreateGauge("system.cpu.utilization", "1", -4, ("cpu", "1"), ("state", "irq")),
        CreateGauge("system.memory.usage", "By", 0, ("state", "used")),
        MetricDescriptor.Of("system.network.packets", "{packet}", MetricKind.Counter, 0, ("device", "eth0"), ("direction", "receive")),
        MetricDescriptor.Of("system.disk.io", "By", MetricKind.Counter, 0, ("device", "sda"), ("direction", "read")),
        CreateGauge("hw.temperature", "Cel", -3, ("sensor", "cpu")),
        MetricDescriptor.Of("actor.remote.io", "By", MetricKind.Counter, 0, ("direction", "receive")),
    ]);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("otlp-").FullName);
    private readonly OutputStateCache _source = new();

    public OtlpOutputTests()
    {
        _folder.CreateSubdirectory(_folder.SeedDirectory);
        _source.Tell(new NodeStatusChanged(
            "n-1",
            new NodeIdentity { Name = "web-1", AgentVersion = "1.4.0", Labels = { ["rack"] = "a5" }, BootedMs = 1_000, StartedMs = 5_000 },
            null), null);
    }

    void IDisposable.Dispose()
    {
        TemporaryFolder.Delete(_folder.Path);
        Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Uses_OpenTelemetry_metric_names_and_reports_each_core_once()
    {
        var sampled = CreateSampledEvent(60_000, [5_000, 2_500, 100, 4_096, 77, long.MinValue, 45_500, 9]);
        var request = Assert.Single(OtlpMetricsConverter.CreateRequests(
            [new OutputSample(new NodeIdentity { Name = "web-1", BootedMs = 1_000, StartedMs = 5_000 }, sampled, null)]));
        var lines = request.ResourceMetrics[0].ScopeMetrics[0].Metrics.SelectMany(m => (m.Sum?.DataPoints ?? m.Gauge.DataPoints)
            .Select(
                p => $"{m.Name}{{{string.Join(",", p.Attributes.Select(a => $"{a.Key}={FormatValue(a.Value)}"))}}} {p.AsDouble} {m.Unit} "
                    + $"{(m.Sum is not { } sum ? "gauge" : sum.IsMonotonic ? "counter" : "sum")} from {p.StartTimeUnixNano / 1_000_000}"));
        Assert.Equal(
            [
                "system.cpu.utilization{cpu.logical_number=0,cpu.mode=user} 0.25 1 gauge from 0",
                "system.cpu.utilization{cpu.logical_number=1,cpu.mode=interrupt} 0.01 1 gauge from 0",
                "system.memory.usage{system.memory.state=used} 4096 By sum from 1000",
                "system.network.packet.count{network.interface.name=eth0,system.device=eth0,network.io.direction=receive} 77 {packet} "
                    + "counter from 1000",
                "hw.temperature{hw.id=cpu} 45.5 Cel gauge from 0",
                "actor.remote.io{direction=receive} 9 By counter from 5000",
            ],
            lines);

        static string FormatValue(AnyValue value) =>
            value.ValueCase == AnyValue.ValueOneofCase.IntValue ? $"{value.IntValue}" : value.StringValue;
    }

    [Theory]
    [InlineData("job.exit_code", "job", "gauge job.exit_code{job,job.name}")]
    [InlineData("redis.memory.used", "application", "gauge redis.memory.used{application}")]
    [InlineData("backup_bytes", "job", "gauge backup_bytes{job,exported_job}")]
    [InlineData("backup_bytes", "instance", "gauge backup_bytes{instance,exported_instance}")]
    [InlineData("container.disk.io", "direction", "gauge container.disk.io{direction,disk.io.direction}")]
    [InlineData("container.memory.working_set", "container", "sum container.memory.working_set{container.name}")]
    [InlineData("system.linux.memory.available", "x", "sum system.memory.linux.available{x}")]
    [InlineData("system.linux.memory.shared", "x", "sum system.memory.linux.shared{x}; gauge system.memory.shared{x}")]
    [InlineData("hw.status", "state", "sum hw.status{hw.state}; gauge hw.status.ratio{hw.state}")]
    [InlineData(
        "hw.physical_disk.endurance_utilization", "state", "gauge hw.physical_disk.endurance_utilization{hw.state,hw.physical_disk.state}")]
    public void Sends_conventional_and_unreserved_names_alongside_the_legacy_names(string name, string attribute, string expected)
    {
        var schema = new MetricSchema([CreateGauge(name, "1", 0, (attribute, "value"))]);
        var sampled = new NodeSampleReceived("n-1", 1, schema, new Sample(60_000, [1], []), new NodeSummary());

        var request = Assert.Single(OtlpMetricsConverter.CreateRequests([new OutputSample(new NodeIdentity(), sampled, null)]));

        var sent = request.ResourceMetrics[0].ScopeMetrics[0].Metrics
            .Select(m => (Metric: m, Assert.Single(m.Sum?.DataPoints ?? m.Gauge.DataPoints).Attributes))
            .ToList();
        Assert.All(sent.SelectMany(s => s.Attributes), a => Assert.Equal("value", a.Value.StringValue));
        Assert.Equal(expected, string.Join("; ", sent.Select(s =>
            $"{(s.Metric.Sum is null ? "gauge" : "sum")} {s.Metric.Name}{{{string.Join(",", s.Attributes.Select(a => a.Key))}}}")));
    }

    [Fact]
    public async Task Does_not_retry_uncompressed_once_gzip_has_succeeded()
    {
        await using var server = new FakeOtlpCollector((number, _) => (number == 2 ? 500 : 200, []));
        await RunAsync(server, "", () => server.Requests.Count >= 3);
        Assert.All(server.Requests, request => Assert.Equal("gzip", request.Encoding));
        Assert.NotEqual(server.Requests[1].Metrics, server.Requests[2].Metrics);
    }

    [Fact]
    public async Task Redacts_configured_header_values_and_persists_the_dropped_count_during_an_error()
    {
        await using var server = new FakeOtlpCollector((_, _) => (401, "unknown key plain-api-key"u8.ToArray()));
        var log = await RunAsync(
            server, "headers { X-Api-Key = plain-api-key }", () => OutputCheckpoints.CreateStore(_folder).Read().Outputs["a"].Dropped > 1);
        Assert.EndsWith("unknown key ***", Assert.Single(log), StringComparison.Ordinal);
    }

    /// <summary>Real OTLP receivers reject data points that have no value, so zero must be serialized explicitly.</summary>
    [Fact]
    public void Serializes_zero_values_explicitly()
    {
        var sample = new OutputSample(new NodeIdentity(), CreateSampledEvent(60_000, [0, 0, 0, 0, 0, 0, 0, 0]), null);
        var sent = ExportMetricsServiceRequest.Parser.ParseFrom(Assert.Single(OtlpMetricsConverter.CreateRequests([sample])).ToByteArray());
        var points = sent.ResourceMetrics[0].ScopeMetrics[0].Metrics.SelectMany(m => m.Sum?.DataPoints ?? m.Gauge.DataPoints).ToList();
        Assert.Equal(7, points.Count(p => p.ValueCase == NumberDataPoint.ValueOneofCase.AsDouble));
    }

    [Fact]
    public async Task Retries_the_same_batch_when_the_collector_returns_503()
    {
        await using var server = new FakeOtlpCollector((number, context) =>
        {
            context.Response.Headers.RetryAfter = "1";
            return (number == 1 ? 503 : 200, []);
        });
        var logLines = await RunAsync(server, "headers { Authorization = \"env:TOKEN\" }", () => server.Requests.Count >= 3);
        Assert.Equal(server.Requests[0].Metrics, server.Requests[1].Metrics);
        var first = server.Requests[0];
        Assert.Equal(("/v1/metrics", "gzip", "Bearer s3cret"), (first.Path, first.Encoding, first.Authorization));
        Assert.Contains("returned HTTP 503", logLines.First(), StringComparison.Ordinal);
        Assert.Contains("recovered", logLines.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stops_compressing_when_the_collector_does_not_support_gzip()
    {
        await using var server = new FakeOtlpCollector((_, context) => (context.Request.Headers.ContentEncoding.Count > 0 ? 500 : 200, []));
        var log = await RunAsync(server, "", () => server.Requests.Count >= 4);
        Assert.Equal(["gzip", "", "", ""], server.Requests.Take(4).Select(s => s.Encoding));
        Assert.Empty(log);
    }

    [Fact]
    public async Task Drops_a_permanently_rejected_batch_and_logs_the_reason()
    {
        var refusal = new Seed.Alerting.Outputs.Exporters.Otlp.Status { Message = "no such tenant, Bearer s3cret" }.ToByteArray();
        await using var server = new FakeOtlpCollector((_, _) => (401, refusal));
        var log = await RunAsync(server, "headers { Authorization = \"env:TOKEN\" }", () => server.Requests.Count >= 4);
        var times = server.Requests
            .Select(s => s.Metrics.ResourceMetrics[0].ScopeMetrics[0].Metrics[0].Gauge.DataPoints[0].TimeUnixNano)
            .ToList();
        Assert.Equal(times.Count / 2, times.Distinct().Count()); // Sent with and without gzip.
        Assert.EndsWith("server returned HTTP 401: no such tenant, ***", Assert.Single(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Logs_the_rejected_data_point_count_of_a_partial_success()
    {
        var partialSuccess = new ExportMetricsPartialSuccess { RejectedDataPoints = 3, ErrorMessage = "out of order" };
        await using var server = new FakeOtlpCollector(
            (_, _) => (200, new ExportMetricsServiceResponse { PartialSuccess = partialSuccess }.ToByteArray()));
        var log = await RunAsync(server, "", () => server.Requests.Count >= 2);
        Assert.EndsWith("server rejected 3 data points: out of order", Assert.Single(log), StringComparison.Ordinal);
    }

    /// <summary>Runs the output and feeds it samples until the condition is true, then returns the logged messages.</summary>
    private async Task<IReadOnlyCollection<string>> RunAsync(FakeOtlpCollector server, string extraConfig, Func<bool> stopCondition)
    {
        var log = new ConcurrentQueue<string>();
        var channels = new ChannelDependencies(TimeProvider.System, name => name == "TOKEN" ? "Bearer s3cret" : null);
        var url = await server.StartAsync();
        var config = HoconReader.Read($"url = \"{url}\", samples = 1s, {extraConfig}", "seed.conf");
        var kind = OtlpOutput.FromConfig(new ReceiverConfigReader("a", config), channels);
        var eventSources = new OutputEventSources(ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody);
        var dependencies = new OutputDependencies(
            _source, eventSources, ActorRefs.Nobody, TestProblems.Create(), OutputCheckpoints.CreateStore(_folder), channels)
        {
            Logger = new TestLogger<OutputRunner>(log.Enqueue),
        };
        using var stop = new CancellationTokenSource();
        var runner = new OutputRunner(new Output("a", kind), dependencies);
        var running = runner.RunAsync(stop.Token);
        var timeMs = 60_000L;
        await AwaitConditionAsync(
            () =>
            {
                _source.Tell(CreateSampledEvent(timeMs += 100, [5_000, 2_500, 100, 4_096, 77, 1, 45_500, 9]), null);
                return Task.FromResult(stopCondition());
            },
            TimeSpan.FromSeconds(30),
            TimeSpan.FromMilliseconds(20));
        await stop.CancelAsync();
        await running;
        return log;
    }

    private static NodeSampleReceived CreateSampledEvent(long timeMs, long[] values) =>
        new("n-1", 1, Schema, new Sample(timeMs, values, []), new NodeSummary());

    private static MetricDescriptor CreateGauge(string name, string unit, int scale, params (string Key, string Value)[] attributes) =>
        MetricDescriptor.Of(name, unit, MetricKind.Gauge, scale, attributes);
}
