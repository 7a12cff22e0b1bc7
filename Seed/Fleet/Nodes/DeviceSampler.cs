using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// Produces one sample per second for a device by repeating its latest reading, as an agent does for its slow collectors. Charts, rules and
/// rollups can then treat a device like any other node. Must only be used from within <see cref="NodeAggregate"/>.
/// </summary>
internal sealed class DeviceSampler(
    string nodeId, NodeStore store, AgentProtocolHandler publisher, TimeProvider clock, ITimerScheduler timers, ILoggingAdapter log)
{
    private const long SampleIntervalMs = 1000;

    /// <summary>Matches the agent block size. Samples in an unsealed block are lost if the seed stops.</summary>
    private const int SamplesPerBlock = 10;

    /// <summary>Separate from the node's live tail, which keeps each sample until its block has been committed.</summary>
    private readonly LiveSampleTail _unsealed = new(budget: null);

    private ByteString? _compressedSchema;
    private MetricSchema? _schema;
    private long[]? _values;
    private long _intervalMs;
    private long _expiresMs;
    private long _lastSampleMs;
    private CollectorError[] _collectorErrors = [];

    public IReadOnlyList<string> Errors { get; private set; } = [];

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    public string Coverage { get; private set; } = "";

    private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public void Update(DeviceValues update)
    {
        var reading = update.Reading;
        if (!reading.Schema.Equals(_compressedSchema) || update.IntervalMs != _intervalMs)
        {
            // Compaction can release the previous schema as soon as it is replaced.
            SealBlock();
            _intervalMs = update.IntervalMs;
            _compressedSchema = reading.Schema;
            _schema = RegisterSchema(reading.Schema);
        }

        _values = [.. reading.Values, update.ReadMs];
        if (_schema?.Count != _values.Length || update.ExpiresMs <= NowMs)
        {
            Stop();
            return;
        }

        Errors = DeviceNode.LimitMessages(reading.Errors);
        _collectorErrors = DeviceNode.LimitErrors(reading.CollectorErrors);
        Warnings = DeviceNode.LimitMessages(reading.Warnings);
        Coverage = FreeTextTruncator.Truncate(reading.Coverage);
        _expiresMs = update.ExpiresMs;
        TakeSample();
    }

    public void TakeSample()
    {
        if (_values is null || _schema is null)
        {
            return;
        }

        var nowMs = NowMs;
        var timeMs = nowMs - (nowMs % SampleIntervalMs);
        var isExpired = nowMs >= _expiresMs;
        timers.StartSingleTimer(nameof(SampleDue), default(SampleDue), TimeSpan.FromMilliseconds(timeMs + SampleIntervalMs - nowMs));
        if (timeMs == _lastSampleMs)
        {
            return;
        }

        // The device may still be up when its reading expires. A final sample without values keeps pending alerts from firing.
        var values = isExpired ? [.. _values.Select(_ => MetricValue.Missing)] : _values;
        if (_values[^1] != MetricValue.Missing)
        {
            _values = [.. _values.AsSpan(..^1), MetricValue.Missing];
        }

        _lastSampleMs = timeMs;
        _unsealed.Add(new LiveSampleEntry(DeviceNode.Incarnation, _schema, new Sample(timeMs, values, [])));
        var live = new LiveSample
        {
            Incarnation = DeviceNode.Incarnation,
            TimeMs = timeMs,
            FailedCollectors = { Errors },
            CollectorErrors = { _collectorErrors },
        };
        publisher.PublishSample(new DecodedSample(live, _schema.Hash, values), ActorRefs.Nobody);
        if (isExpired)
        {
            Stop();
        }
        else if (_unsealed.Count >= SamplesPerBlock)
        {
            SealBlock();
        }
    }

    /// <summary>Stores the remaining samples and stops sampling until the next reading.</summary>
    public void Stop()
    {
        timers.Cancel(nameof(SampleDue));
        _values = null;
        Errors = [];
        _collectorErrors = [];
        Warnings = [];
        Coverage = "";

        // The store evicts unused schemas, so register the schema again on the next reading.
        _compressedSchema = null;
        SealBlock();
    }

    private MetricSchema? RegisterSchema(ByteString compressed)
    {
        try
        {
            var descriptors = MetricSchema.FromProto(CompressedSchema.Decode(compressed)).Descriptors;
            var announced = new MetricSchema(descriptors.Add(ReadClocks.ForDevice(TimeSpan.FromMilliseconds(_intervalMs)))).ToProto();
            store.AddSchema(announced);
            return store.Schemas.Find(announced.Hash);
        }
        catch (Exception e) when (e is InvalidDataException or ArgumentException)
        {
            log.Warning("Ignoring an invalid reading of device {Node}: {Error}", store.Name, e.Message);
            return null;
        }
    }

    private void SealBlock()
    {
        store.StoreTailBlocks(_unsealed.SealIntoBlocks(nodeId, DeviceNode.Incarnation));
        _unsealed.RemoveIncarnation(DeviceNode.Incarnation);
    }

    internal readonly record struct SampleDue;
}
