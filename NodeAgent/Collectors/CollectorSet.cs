namespace ClusterMonitor.NodeAgent.Collectors;

internal readonly record struct CollectedValues(MetricSchema Schema, long[] Values, ImmutableArray<ProcessSample> Processes);

/// <summary>
/// Runs the collectors, assigns their columns and isolates their failures. If a collector throws, the error is logged once, and the
/// collector is disabled and retried every minute. Its columns report missing values until it recovers. A source that the platform
/// lacks is retried in the same way, but is not a failure.
/// </summary>
/// <param name="collectors">The collectors. This instance takes ownership and disposes them.</param>
/// <param name="log">Receives one message per state change.</param>
internal sealed class CollectorSet(IEnumerable<ICollector> collectors, TimeProvider timeProvider, Action<string> log) : ISampleSource
{
    private const int RetryIntervalTicks = 60;

    // The seed rejects longer error messages.
    private const int MaxErrorLength = 250;

    // The seed rejects schemas with longer metric names.
    private const int MaxNameLength = 256;

    private readonly FailureLog _failureLog = new(text => log(text));
    private readonly CollectorState[] _collectorStates = [.. collectors.Select(c => new CollectorState(c))];
    private long _tickCount;
    private long _lastTimestamp;
    private TimeSpan _uptime;
    private RateColumnState[] _rateColumns = [];
    private CollectorError[] _schemaErrors = [];

    public MetricSchema Schema { get; private set; } = MetricSchema.Empty;

    public IReadOnlyList<CollectorError> Failures { get; private set; } = [];

    public CollectedValues Collect()
    {
        var timestamp = timeProvider.GetTimestamp();
        var elapsed = _tickCount == 0 ? TimeSpan.Zero : timeProvider.GetElapsedTime(_lastTimestamp, timestamp);
        var tick = new CollectorTick(_tickCount++, elapsed);
        _lastTimestamp = timestamp;
        _uptime += elapsed;

        var hasLayoutChanged = tick.Number == 0;
        foreach (var slot in _collectorStates)
        {
            hasLayoutChanged |= ReadCollector(slot, tick);
        }

        if (hasLayoutChanged)
        {
            RebuildSchema();
        }

        var values = new long[Schema.Count];
        ImmutableArray<ProcessSample> processes = [];
        foreach (var slot in _collectorStates)
        {
            var columns = values.AsSpan(slot.FirstColumn, slot.Columns.Length);
            if (slot.IsDisabled)
            {
                columns.Fill(MetricValue.Missing);
                continue;
            }

            slot.Collector.Write(columns);
            if (slot.Collector is IProcessSource source)
            {
                processes = source.GetTopProcesses();
            }
        }

        WriteRates(values);
        return new CollectedValues(Schema, values, processes);
    }

    public void Dispose()
    {
        foreach (var slot in _collectorStates)
        {
            slot.Collector.Dispose();
        }
    }

    private static string Truncate(string error) => error.Length > MaxErrorLength ? error[..MaxErrorLength] : error;

    private static CollectorError[] PrepareForSending(ICollector collector, IReadOnlyList<CollectorError> errors) =>
    [
        .. errors.Select(error => new CollectorError(error)
        {
            Collector = collector.Name,
            Source = Truncate(error.Source),
            Text = Truncate(error.Text),
            Reason = Truncate(error.Reason),
        }),
    ];

    private void UpdateFailures() => Failures = _collectorStates.SelectMany(s => s.Errors).Concat(_schemaErrors).ToArray();

    // Returns true if the collector's columns changed. An exception disables only that collector.
    private bool ReadCollector(CollectorState slot, in CollectorTick tick)
    {
        if (slot.IsDisabled && tick.Number < slot.RetryAtTick)
        {
            return false;
        }

        try
        {
            slot.Collector.Read(tick);
            if (slot.IsDisabled)
            {
                slot.IsDisabled = false;
                slot.Errors = [];
                UpdateFailures();
                log($"Collector {slot.Collector.Name} recovered");
            }

            LogErrorChanges(slot);
        }
        catch (SourceUnsupportedException e)
        {
            if (!slot.IsDisabled)
            {
                log($"Collector {slot.Collector.Name} is not supported on this host: {e.Message}");
            }

            Suspend(slot, []);
            return false;
        }
        catch (Exception e)
        {
            _failureLog.ReportIfUnexpected($"collector {slot.Collector.Name}", e);
            Disable(slot, e.Message);
            return false;
        }

        if (slot.Columns == slot.Collector.Descriptors)
        {
            return false;
        }

        slot.Columns = slot.Collector.Descriptors;
        return true;
    }

    private void LogErrorChanges(CollectorState slot)
    {
        if (slot.LastSeenErrors == slot.Collector.Errors)
        {
            return;
        }

        slot.LastSeenErrors = slot.Collector.Errors;
        var current = PrepareForSending(slot.Collector, slot.LastSeenErrors);
        foreach (var error in current.Except(slot.Errors))
        {
            log($"Collector {slot.Collector.Name} reported an error: {error.Text}");
        }

        foreach (var resolved in slot.Errors.Except(current))
        {
            log($"Collector {slot.Collector.Name} error resolved: {resolved.Text}");
        }

        slot.Errors = current;
        UpdateFailures();
    }

    private void Disable(CollectorState slot, string reason)
    {
        if (!slot.IsDisabled || slot.Errors.Length == 0)
        {
            log($"Collector {slot.Collector.Name} failed; retrying every {RetryIntervalTicks}s: {reason}");
        }

        Suspend(slot, [new CollectorError(slot.Collector.Name, CredentialRedactor.Redact(reason).ReplaceLineEndings(" "))]);
    }

    private void Suspend(CollectorState slot, CollectorError[] errors)
    {
        slot.IsDisabled = true;
        slot.LastSeenErrors = [];
        slot.Errors = PrepareForSending(slot.Collector, errors);
        UpdateFailures();
        slot.RetryAtTick = _tickCount - 1 + RetryIntervalTicks;
        slot.Collector.Dispose();
    }

    private void RebuildSchema()
    {
        var nextColumn = 0;
        foreach (var slot in _collectorStates)
        {
            if (nextColumn + slot.Columns.Length > MetricSchema.MaxColumns)
            {
                Disable(slot, $"too many series ({slot.Columns.Length})");
                slot.Columns = [];
            }

            slot.FirstColumn = nextColumn;
            nextColumn += slot.Columns.Length;
        }

        var counters = FindSlowCounters().ToList();
        _rateColumns = [.. counters.Take(MetricSchema.MaxColumns - nextColumn)];
        var omittedCount = counters.Count - _rateColumns.Length;
        _schemaErrors = omittedCount == 0
            ? []
            : [new("counter rates", $"{omittedCount} omitted: a node is limited to {MetricSchema.MaxColumns} series")];
        UpdateFailures();
        Schema = new MetricSchema(_collectorStates.SelectMany(s => s.Columns).Concat(_rateColumns.Select(r => r.State.Rate)));
    }

    // Existing counters keep their last reading so that a schema change does not interrupt their rates.
    private IEnumerable<RateColumnState> FindSlowCounters()
    {
        var existing = _rateColumns.ToDictionary(r => r.State.Counter, r => r.State);
        var usedDescriptors = _collectorStates.SelectMany(s => s.Columns).Where(c => c.Unit.EndsWith("/s", StringComparison.Ordinal))
            .ToHashSet();
        foreach (var slot in _collectorStates)
        {
            if (slot.Collector is not ISlowCounterSource source)
            {
                continue;
            }

            foreach (var (column, metric) in slot.Columns.Index().Where(c => c.Item.Kind == MetricKind.Counter))
            {
                // A disabled collector may no longer have these columns.
                if (slot.IsDisabled ? existing.ContainsKey(metric) : source.IsSlow(column))
                {
                    var state = existing.GetValueOrDefault(metric) ?? new SlowCounter(metric);
                    if (state.Rate.Name.Length <= MaxNameLength && usedDescriptors.Add(state.Rate))
                    {
                        yield return new RateColumnState(source, column, slot.FirstColumn + column, state);
                    }
                }
            }
        }
    }

    private void WriteRates(long[] values)
    {
        var nextColumn = values.Length - _rateColumns.Length;
        var nowMs = (long)_uptime.TotalMilliseconds;
        foreach (var (source, sourceColumn, column, state) in _rateColumns)
        {
            var total = values[column];
            values[nextColumn++] = total == MetricValue.Missing
                ? MetricValue.Missing
                : state.Update(total, source.GetReadingTime(sourceColumn), nowMs);
        }
    }

    /// <summary>
    /// A slow counter and its column indexes in the collector and in the schema. Rate columns come after all other columns.
    /// </summary>
    private readonly record struct RateColumnState(ISlowCounterSource Source, int SourceColumn, int Column, SlowCounter State);

    private sealed class CollectorState(ICollector collector)
    {
        public ICollector Collector { get; } = collector;

        public ImmutableArray<MetricDescriptor> Columns { get; set; } = [];

        /// <summary>Gets or sets the collector's error list instance, which is compared by reference to detect changes.</summary>
        public IReadOnlyList<CollectorError> LastSeenErrors { get; set; } = [];

        public CollectorError[] Errors { get; set; } = [];

        public int FirstColumn { get; set; }

        public bool IsDisabled { get; set; }

        public long RetryAtTick { get; set; }
    }
}
