using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Outputs.Kinds;
using ClusterMonitor.Seed.Outputs.Kinds.Otlp;

namespace ClusterMonitor.Seed.Tests.Outputs;

public sealed class OtlpOutputTests : TestKit, IDisposable
{
    private static readonly MetricSchema s_schema = new(
    [
        Gauge("system.cpu.utilization", "1", -4, ("state", "user")),
        Gauge("system.cpu.utilization", "1", -4, ("cpu", "0"), ("state", "user")),
        Gauge("system.cpu.utilization", "1", -4, ("cpu", "1"), ("state", "irq")),
        Gauge("system.memory.usage", "By", 0, ("state", "used")),
        MetricDescriptor.Of("system.network.packets", "{packet}", MetricKind.Counter, 0, ("device", "eth0"), ("direction", "receive")),
        MetricDescriptor.Of("system.disk.io", "By", MetricKind.Counter, 0, ("device", "sda"), ("direction", "read")),
        Gauge("hw.temperature", "Cel", -3, ("sensor", "cpu")),
        MetricDescriptor.Of("actor.remote.io", "By", MetricKind.Counter, 0, ("direction", "receive")),
    ]);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("otlp-").FullName);
    private readonly OutputSource _source = new();

    public OtlpOutputTests()
    {
        _folder.Create(_folder.Seed);
        _source.Tell(new NodeStatusChanged(
            "n-1",
            new NodeIdentity { Name = "web-1", AgentVersion = "1.4.0", Labels = { ["rack"] = "a5" }, BootedMs = 1_000, StartedMs = 5_000 },
            null), null);
    }

    void IDisposable.Dispose()
    {
        Directory.Delete(_folder.Path, recursive: true);
        Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Metrics_have_the_names_of_OpenTelemetry_and_each_core_once()
    {
        var sampled = Sampled(60_000, [5_000, 2_500, 100, 4_096, 77, long.MinValue, 45_500, 9]);
        var request = Assert.Single(OtlpMetrics.Requests(
            [new OutputSample(new NodeIdentity { Name = "web-1", BootedMs = 1_000, StartedMs = 5_000 }, sampled, null)]));
        var lines = request.ResourceMetrics[0].ScopeMetrics[0].Metrics.SelectMany(m => (m.Sum?.DataPoints ?? m.Gauge.DataPoints)
            .Select(p => $"{m.Name}{{{string.Join(",", p.Attributes.Select(a => $"{a.Key}={Text(a.Value)}"))}}} {p.AsDouble} {m.Unit} "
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

        static string Text(AnyValue value) => value.ValueCase == AnyValue.ValueOneofCase.IntValue ? $"{value.IntValue}" : value.StringValue;
    }

    [Theory]
    [InlineData("job.exit_code", "job", "gauge job.exit_code{job,job.name}")]
    [InlineData("backup_bytes", "job", "gauge backup_bytes{job,exported_job}")]
    [InlineData("backup_bytes", "instance", "gauge backup_bytes{instance,exported_instance}")]
    [InlineData("container.disk.io", "direction", "gauge container.disk.io{direction,disk.io.direction}")]
    [InlineData("container.memory.working_set", "container", "sum container.memory.working_set{container.name}")]
    [InlineData("system.linux.memory.available", "x", "sum system.memory.linux.available{x}")]
    [InlineData("system.linux.memory.shared", "x", "sum system.memory.linux.shared{x}; gauge system.memory.shared{x}")]
    [InlineData("hw.status", "state", "sum hw.status{hw.state}; gauge hw.status.ratio{hw.state}")]
    [InlineData(
        "hw.physical_disk.endurance_utilization", "state", "gauge hw.physical_disk.endurance_utilization{hw.state,hw.physical_disk.state}")]
    public void Conventional_and_unreserved_names_are_sent_beside_the_earlier_ones(string name, string attribute, string expected)
    {
        var schema = new MetricSchema([Gauge(name, "1", 0, (attribute, "value"))]);
        var sampled = new NodeSampled("n-1", 1, schema, new Sample(60_000, [1], []), new NodeVitals());

        var request = Assert.Single(OtlpMetrics.Requests([new OutputSample(new NodeIdentity(), sampled, null)]));

        var sent = request.ResourceMetrics[0].ScopeMetrics[0].Metrics
            .Select(m => (Metric: m, Assert.Single(m.Sum?.DataPoints ?? m.Gauge.DataPoints).Attributes))
            .ToList();
        Assert.All(sent.SelectMany(s => s.Attributes), a => Assert.Equal("value", a.Value.StringValue));
        Assert.Equal(expected, string.Join("; ", sent.Select(s =>
            $"{(s.Metric.Sum is null ? "gauge" : "sum")} {s.Metric.Name}{{{string.Join(",", s.Attributes.Select(a => a.Key))}}}")));
    }

    [Fact]
    public async Task A_refused_request_is_not_repeated_uncompressed_once_gzip_has_worked()
    {
        await using var server = new OtlpDouble((number, _) => (number == 2 ? 500 : 200, []));
        await RunAsync(server, "", () => server.Seen.Count >= 3);
        Assert.All(server.Seen, request => Assert.Equal("gzip", request.Encoding));
        Assert.NotEqual(server.Seen[1].Metrics, server.Seen[2].Metrics);
    }

    [Fact]
    public async Task A_header_value_from_the_config_is_redacted_and_dropped_samples_are_stored_while_the_error_lasts()
    {
        await using var server = new OtlpDouble((_, _) => (401, "unknown key plain-api-key"u8.ToArray()));
        var log = await RunAsync(
            server, "headers { X-Api-Key = plain-api-key }", () => OutputCheckpoints.In(_folder).Read().Outputs["a"].Dropped > 1);
        Assert.EndsWith("unknown key ***", Assert.Single(log), StringComparison.Ordinal);
    }

    /// <summary>Found with a real receiver, which refuses a point without one.</summary>
    [Fact]
    public void A_value_of_0_is_a_value()
    {
        var sample = new OutputSample(new NodeIdentity(), Sampled(60_000, [0, 0, 0, 0, 0, 0, 0, 0]), null);
        var sent = ExportMetricsServiceRequest.Parser.ParseFrom(Assert.Single(OtlpMetrics.Requests([sample])).ToByteArray());
        var points = sent.ResourceMetrics[0].ScopeMetrics[0].Metrics.SelectMany(m => m.Sum?.DataPoints ?? m.Gauge.DataPoints).ToList();
        Assert.Equal(7, points.Count(p => p.ValueCase == NumberDataPoint.ValueOneofCase.AsDouble));
    }

    [Fact]
    public async Task A_collector_that_is_busy_gets_the_same_round_again_after_the_pause_that_it_asks_for()
    {
        await using var server = new OtlpDouble((number, http) =>
        {
            http.Response.Headers.RetryAfter = "1";
            return (number == 1 ? 503 : 200, []);
        });
        var seen = await RunAsync(server, "headers { Authorization = \"env:TOKEN\" }", () => server.Seen.Count >= 3);
        Assert.Equal(server.Seen[0].Metrics, server.Seen[1].Metrics);
        var first = server.Seen[0];
        Assert.Equal(("/v1/metrics", "gzip", "Bearer s3cret"), (first.Path, first.Encoding, first.Authorization));
        Assert.Contains("answered 503", seen.First(), StringComparison.Ordinal);
        Assert.Contains("works again", seen.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receiver_that_can_not_unpack_gets_it_plain_from_then_on()
    {
        await using var server = new OtlpDouble((_, http) => (http.Request.Headers.ContentEncoding.Count > 0 ? 500 : 200, []));
        var log = await RunAsync(server, "", () => server.Seen.Count >= 4);
        Assert.Equal(["gzip", "", "", ""], server.Seen.Take(4).Select(s => s.Encoding));
        Assert.Empty(log);
    }

    [Fact]
    public async Task What_is_refused_for_good_is_not_sent_again_and_operators_read_why()
    {
        var refusal = new ClusterMonitor.Seed.Outputs.Kinds.Otlp.Status { Message = "no such tenant, Bearer s3cret" }.ToByteArray();
        await using var server = new OtlpDouble((_, _) => (401, refusal));
        var log = await RunAsync(server, "headers { Authorization = \"env:TOKEN\" }", () => server.Seen.Count >= 4);
        var times = server.Seen
            .Select(s => s.Metrics.ResourceMetrics[0].ScopeMetrics[0].Metrics[0].Gauge.DataPoints[0].TimeUnixNano)
            .ToList();
        Assert.Equal(times.Count / 2, times.Distinct().Count()); // packed and plain
        Assert.EndsWith("the server answered 401: no such tenant, ***", Assert.Single(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_part_that_is_refused_is_counted_in_words()
    {
        var part = new ExportMetricsPartialSuccess { RejectedDataPoints = 3, ErrorMessage = "out of order" };
        await using var server = new OtlpDouble((_, _) => (200, new ExportMetricsServiceResponse { PartialSuccess = part }.ToByteArray()));
        var log = await RunAsync(server, "", () => server.Seen.Count >= 2);
        Assert.EndsWith("it refused 3 values: out of order", Assert.Single(log), StringComparison.Ordinal);
    }

    /// <summary>Sends a sample each second until something holds, and gives the lines of the log.</summary>
    private async Task<IReadOnlyCollection<string>> RunAsync(OtlpDouble server, string more, Func<bool> holds)
    {
        var log = new ConcurrentQueue<string>();
        var channels = new ChannelDependencies(TimeProvider.System, name => name == "TOKEN" ? "Bearer s3cret" : null);
        var url = await server.StartAsync();
        var block = HoconReader.Read($"url = \"{url}\", samples = 1s, {more}", "seed.conf");
        var kind = OtlpOutput.Read(new ReceiverFields("a", block), channels);
        var ledgers = new OutputEventSources(ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody);
        var needs = new OutputDependencies(_source, ledgers, ActorRefs.Nobody, ActorRefs.Nobody, OutputCheckpoints.In(_folder), channels)
        {
            Log = (_, text) => log.Enqueue(text),
        };
        using var stop = new CancellationTokenSource();
        var runner = new OutputRunner(new Output("a", kind), needs);
        var running = runner.RunAsync(stop.Token);
        var timeMs = 60_000L;
        await AwaitConditionAsync(
            () =>
            {
                _source.Tell(Sampled(timeMs += 100, [5_000, 2_500, 100, 4_096, 77, 1, 45_500, 9]), null);
                return Task.FromResult(holds());
            },
            TimeSpan.FromSeconds(30),
            TimeSpan.FromMilliseconds(20));
        await stop.CancelAsync();
        await running;
        return log;
    }

    private static NodeSampled Sampled(long timeMs, long[] values) =>
        new("n-1", 1, s_schema, new Sample(timeMs, values, []), new NodeVitals());

    private static MetricDescriptor Gauge(string name, string unit, int scale, params (string Key, string Value)[] attributes) =>
        MetricDescriptor.Of(name, unit, MetricKind.Gauge, scale, attributes);
}
