namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class DeviceSamplerTests : IDisposable
{
    private static readonly string DeviceId = DeviceNode.GetId("switch-1");

    private static readonly MetricDescriptor Received =
        MetricDescriptor.Of("system.network.io", "By", MetricKind.Counter, 0, ("device", "eth0"), ("direction", "receive"));

    private static readonly MetricSchema Schema = new([Received, RateColumns.Describe(Received)]);

    private readonly NodeRegistryHarness _harness = new();

    public DeviceSamplerTests() => StartNode();

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task Repeats_a_reading_every_second_with_its_rate_and_stores_the_samples()
    {
        SendReading(total: 3_000, bytesPerSecond: 100);
        Assert.All(TakeSamples(30), sample => Assert.Equal(100, sample.SummaryMetrics.RxBytesPerS));
        _harness.Clock.Advance(TimeSpan.FromSeconds(1));
        SendReading(total: 9_000, bytesPerSecond: 200);
        Assert.All(TakeSamples(5), sample => Assert.Equal(200, sample.SummaryMetrics.RxBytesPerS));

        _harness.Registry.Tell(new AgentTerminated(DeviceId, DeviceNode.Incarnation));
        await NodeRegistryHarness.WaitUntilAsync(
            async () => (await _harness.AskAsync<NodeDetail>(new AggregateQuery(DeviceId))).BlocksStored == 4);
        await _harness.RestartAsync();
        StartNode();
        var query = NodeTestData.CreateQuery(NodeTestData.T0, NodeTestData.T0 + 60_000, 1000, NodeTestData.CreateSelector(Received.Name));
        query.Node = DeviceId;
        var series = Assert.Single((await _harness.AskAsync<HistoryResponse>(query)).Series);
        Assert.Equal([.. Enumerable.Repeat(100.0, 30), .. Enumerable.Repeat(200.0, 5)], series.Avg);
    }

    [Fact]
    public void Ends_with_a_sample_without_values_when_the_reading_expires()
    {
        SendReading(total: 3_000, bytesPerSecond: 100, validForMs: 2_000);
        Assert.Equal([3_000, 3_000, MetricValue.Missing], TakeSamples(3).Select(sample => sample.Sample.Values[0]));
    }

    [Fact]
    public void Only_the_first_sample_of_a_reading_has_its_time()
    {
        const long ReadMs = NodeTestData.T0 - 300;
        var reading = new DeviceReading { Schema = CompressedSchema.Encode(Schema), Values = { 1, 2 } };
        var values = new DeviceValues { Reading = reading, ExpiresMs = ReadMs + 80_000, ReadMs = ReadMs, IntervalMs = 30_000 };
        _harness.Registry.Tell(new DeviceValuesReceived(DeviceId, values));

        Assert.Equal([ReadMs, MetricValue.Missing], TakeSamples(2).Select(sample => sample.Sample.Values[sample.Schema.Clocks.Of(0)]));
    }

    [Fact]
    public void Ignores_malformed_readings()
    {
        Send(new DeviceReading { Schema = ByteString.CopyFromUtf8("not a schema"), Values = { 1, 2 } }, 60_000);
        Send(new DeviceReading { Schema = CompressedSchema.Encode(Schema), Values = { 1 } }, 60_000);
        SendReading(total: 3_000, bytesPerSecond: 100);
        Assert.Equal(3_000, TakeSamples(1)[0].Sample.Values[0]);
    }

    [Fact]
    public void Reports_the_errors_of_a_reading_in_each_sample()
    {
        var error = new CollectorError("profile ups (old)", "timeout");
        var reading = new DeviceReading { Schema = CompressedSchema.Encode(Schema), Values = { 1, 2 }, Errors = { error.Text } };
        reading.CollectorErrors.Add(error);
        Send(reading, 60_000);

        Assert.All(TakeSamples(2), sample => Assert.Equal([error], sample.CollectorErrors));
    }

    [Fact]
    public async Task Detail_includes_errors_and_warnings_until_sampling_stops()
    {
        Send(new DeviceReading { Schema = CompressedSchema.Encode(Schema), Values = { 1, 2 }, Errors = { "e" }, Warnings = { "w" } }, 9000);
        var detail = await _harness.AskAsync<NodeDetail>(new AggregateQuery(DeviceId));
        Assert.Equal(("e", "w"), (Assert.Single(detail.CollectorErrors), Assert.Single(detail.CollectorWarnings)));

        _harness.Registry.Tell(new AgentTerminated(DeviceId, DeviceNode.Incarnation));
        detail = await _harness.AskAsync<NodeDetail>(new AggregateQuery(DeviceId));
        Assert.Empty(detail.CollectorErrors.Concat(detail.CollectorWarnings));
    }

    private void StartNode() => _harness.Registry.Tell(new EnsureNodesStarted([new NodeHello { NodeId = DeviceId, Name = "switch-1" }]));

    private void SendReading(long total, long bytesPerSecond, long validForMs = 80_000) =>
        Send(new DeviceReading { Schema = CompressedSchema.Encode(Schema), Values = { total, bytesPerSecond * 1_000_000 } }, validForMs);

    private void Send(DeviceReading reading, long validForMs)
    {
        var nowMs = _harness.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var values = new DeviceValues { Reading = reading, ExpiresMs = nowMs + validForMs, ReadMs = nowMs, IntervalMs = 30_000 };
        _harness.Registry.Tell(new DeviceValuesReceived(DeviceId, values));
    }

    /// <summary>Collects one sample per second of the manual clock. The actor's timer runs in real time, so it is triggered here.</summary>
    private List<NodeSampleReceived> TakeSamples(int count)
    {
        var aggregate = _harness.Kit.Sys.ActorSelection($"{_harness.Registry.Path}/{DeviceId}");
        var samples = new List<NodeSampleReceived>();
        while (samples.Count < count)
        {
            if (samples.Count > 0)
            {
                _harness.Clock.Advance(TimeSpan.FromSeconds(1));
                aggregate.Tell(default(DeviceSampler.SampleDue));
            }

            samples.Add(_harness.Fleet.FishForMessage<NodeSampleReceived>(_ => true, TimeSpan.FromSeconds(30)));
        }

        return samples;
    }
}
