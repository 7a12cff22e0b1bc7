using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Evaluates rule instances against one sample stream of a node.</summary>
/// <param name="isDerived">True if the samples are computed by the seed instead of the agent.</param>
internal sealed class NodeSampleEvaluator(bool isDerived)
{
    /// <summary>How long a series can have no value before its alert becomes unknown. Tolerates a single failed poll.</summary>
    private const long UnknownAfterMs = 15_000;

    private readonly Dictionary<AlertKey, RuleInstance> _instancesByKey = [];
    private RuleInstance[] _activeInstances = [];

    // Input columns, indexed like _activeInstances. Evaluation is skipped while they are unchanged; null disables skipping.
    private int[]?[] _idleInputs = [];

    // Indexed like _activeInstances. Updating thousands of scattered moving averages with every sample is dominated by cache misses.
    private DeferredSamples[] _deferred = [];
    private Sample? _latestSample;

    public bool IsDerived => isDerived;

    /// <summary>The time of the latest evaluation in Unix milliseconds, or 0 before the first sample.</summary>
    public long EvaluatedMs { get; private set; }

    /// <summary>The rules compiled for the current schema, or null before the first sample.</summary>
    public CompiledSchema? CompiledSchema { get; private set; }

    /// <summary>All rule instances, including those whose series is currently missing.</summary>
    public IEnumerable<RuleInstance> Instances => _instancesByKey.Values;

    public IEnumerable<RuleInstance> MissingInstances =>
        HasMissingInstances ? _instancesByKey.Values.Where(s => s.MissingSinceMs is not null) : [];

    public bool HasMissingInstances { get; private set; }

    /// <summary>The instances whose series is in the current schema.</summary>
    public IReadOnlyList<RuleInstance> ActiveInstances => _activeInstances;

    /// <summary>Whether a moving average has started or restarted since this property was last reset.</summary>
    public bool HasNewAverages { get; set; }

    /// <summary>Switches to a new schema or replaces all targets. Existing instances keep their state.</summary>
    /// <param name="requestBackfill">Invoked for each instance whose trend needs backfilling.</param>
    public void SetSchema(
        CompiledSchema compiled, Func<Rule, string, ConditionState> createState, Action<RuleInstance> requestBackfill, long nowMs)
    {
        for (var i = 0; i < _deferred.Length; i++)
        {
            AddDeferredSamples(i, _latestSample);
        }

        if (CompiledSchema?.Schema.Hash != compiled.Schema.Hash)
        {
            // Convert the previous sample so that counter increases are not lost across a schema change.
            _latestSample = _latestSample is null ? null : compiled.Schema.Convert(_latestSample, CompiledSchema!.Schema);
        }

        CompiledSchema = compiled;
        foreach (var instance in _activeInstances)
        {
            instance.MissingSinceMs = nowMs;
        }

        _activeInstances = [.. compiled.Targets.Select(target => Activate(target, createState, requestBackfill))];
        _idleInputs = new int[]?[_activeInstances.Length];
        _deferred = new DeferredSamples[_activeInstances.Length];
        HasMissingInstances = _instancesByKey.Count > _activeInstances.Length;
    }

    /// <summary>Replaces the targets of some rules, without touching the instances of the others.</summary>
    /// <param name="names">The rules whose current targets are dropped.</param>
    /// <param name="replacement">The new targets of those rules, for the current schema.</param>
    /// <param name="requestBackfill">Invoked for each instance whose trend needs backfilling.</param>
    public void ReplaceRules(
        IReadOnlySet<string> names,
        CompiledSchema replacement,
        Func<Rule, string, ConditionState> createState,
        Action<RuleInstance> requestBackfill,
        long nowMs)
    {
        var current = CompiledSchema!;
        if (replacement is { Targets: [], Failures: [] } && current.Failures.IsEmpty
            && !current.Targets.Any(target => names.Contains(target.Rule.Name)))
        {
            return;
        }

        var targets = ImmutableArray.CreateBuilder<RuleTarget>(current.Targets.Length + replacement.Targets.Length);
        foreach (var (i, target) in current.Targets.Index())
        {
            if (names.Contains(target.Rule.Name))
            {
                AddDeferredSamples(i, _latestSample);
                _activeInstances[i].MissingSinceMs = nowMs;
                continue;
            }

            _activeInstances[targets.Count] = _activeInstances[i];
            _idleInputs[targets.Count] = _idleInputs[i];
            _deferred[targets.Count] = _deferred[i];
            targets.Add(target);
        }

        var count = targets.Count + replacement.Targets.Length;
        Array.Resize(ref _activeInstances, count);
        Array.Resize(ref _idleInputs, count);
        Array.Resize(ref _deferred, count);
        foreach (var target in replacement.Targets)
        {
            _activeInstances[targets.Count] = Activate(target, createState, requestBackfill);
            _idleInputs[targets.Count] = null;
            _deferred[targets.Count] = default;
            targets.Add(target);
        }

        CompiledSchema = current with
        {
            Targets = targets.DrainToImmutable(),
            Failures = [.. current.Failures.Where(failure => !names.Contains(failure.Rule.Name)), .. replacement.Failures],
        };
        HasMissingInstances = _instancesByKey.Count > count;
    }

    /// <summary>Keeps a sample that could not be evaluated from affecting the next one.</summary>
    public void DiscardLatestSample()
    {
        _latestSample = null;
        Array.Clear(_idleInputs);
        Array.Clear(_deferred);
    }

    public bool Contains(AlertKey key) => _instancesByKey.ContainsKey(key);

    public RuleInstance? Find(AlertKey key) => _instancesByKey.GetValueOrDefault(key);

    /// <summary>Discards an instance whose series is missing.</summary>
    public void Remove(AlertKey key)
    {
        _instancesByKey.Remove(key);
        HasMissingInstances = _instancesByKey.Count > _activeInstances.Length;
    }

    /// <summary>
    /// Evaluates a sample and invokes <paramref name="onTransition"/> for each instance whose state may have changed. An instance that is
    /// clear and has no trend or average is skipped until one of its inputs changes.
    /// </summary>
    public void Evaluate(
        Sample sample,
        NodeEvaluationState node,
        RuleHealth health,
        ClockReading now,
        Action<RuleInstance, ConditionTransition> onTransition)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(sample.Values.Length, CompiledSchema!.Schema.Count);
        var previous = _latestSample;
        _latestSample = sample;
        EvaluatedMs = now.WallMs;
        foreach (var (rule, exception) in CompiledSchema.Failures)
        {
            health.Report(rule, exception);
        }

        for (var i = 0; i < _activeInstances.Length; i++)
        {
            if (_idleInputs[i] is { } inputs && !HasAnyChanged(inputs, sample.Values, previous!.Values))
            {
                continue;
            }

            try
            {
                if (EvaluateInstance(i, sample, previous, node, now) is { } step)
                {
                    onTransition(_activeInstances[i], step);
                }
            }
            catch (Exception e)
            {
                var instance = _activeInstances[i];
                _idleInputs[i] = null;
                _deferred[i] = default;
                health.Report(instance.State.Rule, e);
                onTransition(instance, instance.State.MarkUnknown(now.MonotonicMs));
            }
        }
    }

    /// <summary>Returns the value of a gauge in the latest sample, or NaN if it is missing.</summary>
    public double GetLatestValue(string name, ImmutableArray<KeyValuePair<string, string>> attributes)
    {
        foreach (var (column, metric) in (CompiledSchema?.Schema.Descriptors ?? []).Index())
        {
            if (_latestSample is not null && metric.Name == name && metric.Attributes.SequenceEqual(attributes))
            {
                return metric.ToDouble(_latestSample.Values[column]);
            }
        }

        return double.NaN;
    }

    /// <summary>Returns the series of a metric that have the given attribute.</summary>
    public IEnumerable<MetricDescriptor> FindSeries(string name, string key, string? value) =>
        (CompiledSchema?.Schema.Descriptors ?? []).Where(metric => metric.Name == name && metric.Attribute(key) == value);

    public static long GetTrendWindowMs(Rule rule) => rule.TrendWindowMs ?? 3_600_000;

    private static bool HasAnyValue(int[] columns, long[] values) => Array.Exists(columns, c => values[c] != MetricValue.Missing);

    private static bool HasAnyChanged(int[] columns, long[] values, long[] previous)
    {
        foreach (var column in columns)
        {
            if (values[column] != previous[column])
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the instance for a target, which keeps its state if it already exists.</summary>
    private RuleInstance Activate(RuleTarget target, Func<Rule, string, ConditionState> createState, Action<RuleInstance> requestBackfill)
    {
        var state = createState(target.Rule, target.Instance);
        if (!_instancesByKey.TryGetValue(state.Key, out var instance))
        {
            _instancesByKey.Add(state.Key, instance = new RuleInstance(target, state));
        }

        instance.Target = target;
        instance.State.Rule = target.Rule;
        instance.MissingSinceMs = null;
        if (target.Rule.AverageMs != (instance.Average?.WindowMs ?? 0))
        {
            instance.Average = target.Rule.AverageMs > 0 ? new MovingAverage(target.Rule.AverageMs) : null;
        }

        if (!target.Rule.RequiresTrend)
        {
            instance.Trend = null;
        }
        else if (instance.Trend is null)
        {
            instance.Trend = new TrendEstimator(GetTrendWindowMs(target.Rule));
            requestBackfill(instance);
        }

        return instance;
    }

    /// <summary>Returns null if the instance stays clear.</summary>
    private ConditionTransition? EvaluateInstance(int index, Sample sample, Sample? previous, NodeEvaluationState node, ClockReading now)
    {
        var target = CompiledSchema!.Targets[index];
        var value = ReadValue(target, sample, previous);

        // Within a bucket, no sample leaves the window, so a value on the safe side of the threshold keeps the mean on that side.
        ref var deferred = ref _deferred[index];
        if (sample.TimeMs < deferred.UntilMs && sample.TimeMs >= previous!.TimeMs
            && ((ThresholdCondition)target.Condition).Evaluate(value, wasTrue: false) is false)
        {
            deferred.Mean += (value - deferred.Mean) / ++deferred.Count;
            return null;
        }

        AddDeferredSamples(index, previous);
        var instance = _activeInstances[index];
        var state = instance.State;
        var hasTrendChanged = instance.Trend?.Add(sample.TimeMs, value) ?? false;
        var isPresent = !double.IsNaN(value) || HasAnyValue(instance.Target.Columns, sample.Values);
        instance.NoValueSinceMs = isPresent ? null : instance.NoValueSinceMs ?? now.MonotonicMs;
        if (instance.Average is { } average)
        {
            var startMs = average.StartMs;
            average.Add(sample.TimeMs, value);
            HasNewAverages |= average.StartMs != startMs && average.StartMs > 0;
            value = average.Value;
        }

        state.Value = value;
        var isTrue = instance.Target.Condition.Evaluate(
            new SeriesReading(value, isPresent, instance.Trend, hasTrendChanged, state.IsTrue));
        if (isTrue is true && !state.IsFiring && IsSkippedAsReadOnly(target, sample))
        {
            // The file system can become writable while its usage stays the same, so the instance must not become idle.
            _idleInputs[index] = null;
            return Observe(instance, isTrue: false, node, now);
        }

        var staysClear = isTrue is not true && state is { Phase: ConditionPhase.Clear, IsOccurring: false, HasRestoredTimer: false };
        _idleInputs[index] = staysClear && instance is { Trend: null, Average: null } ? instance.Target.Inputs : null;
        if (staysClear && isPresent && isTrue is false && instance is { Trend: null, Average: not null })
        {
            deferred.UntilMs = instance.Average.BucketEndMs;
        }

        return staysClear ? null : Observe(instance, isTrue, node, now);
    }

    private bool IsSkippedAsReadOnly(RuleTarget target, Sample sample) => target.Condition.SkipsReadOnly
        && target.Mountpoint is { } mountpoint && MountStates.ForSchema(CompiledSchema!.Schema).IsIntentionallyReadOnly(mountpoint, sample);

    private void AddDeferredSamples(int index, Sample? last)
    {
        if (_deferred[index].Count > 0)
        {
            _activeInstances[index].Average!.Add(last!.TimeMs, _deferred[index].Mean, _deferred[index].Count);
        }

        _deferred[index] = default;
    }

    private ConditionTransition Observe(RuleInstance instance, bool? isTrue, NodeEvaluationState node, ClockReading now)
    {
        var state = instance.State;
        var noValueMs = now.MonotonicMs - instance.NoValueSinceMs;
        if (state.Phase != ConditionPhase.Clear && noValueMs >= RuleEvaluator.StaleTimeoutMs && !instance.Target.Condition.DetectsAbsence
            && HasEnded(instance.Target, node))
        {
            instance.Average?.Clear();
            return state.Remove(now.MonotonicMs);
        }

        return isTrue is null && state.IsFiring && (instance.Target.Condition is LogCondition || noValueMs >= UnknownAfterMs)
            ? state.MarkUnknown(now.MonotonicMs)
            : state.Observe(isTrue, now.MonotonicMs, isExpected: node.IsInMaintenance(now));
    }

    private bool HasEnded(RuleTarget target, NodeEvaluationState node) => node.LatestSample is { } latest && target.Columns.All(column =>
        MissingSeries.GetReason(CompiledSchema!.Schema.Descriptors[column], latest) is MissingReason.NotScraped or MissingReason.Stopped);

    private double ReadValue(RuleTarget target, Sample sample, Sample? previous)
    {
        var schema = CompiledSchema!.Schema;
        if (target.Columns is [var singleColumn])
        {
            return CounterRate.GetDisplayValue(schema, singleColumn, sample, previous);
        }

        var gauges = new GaugeSum();
        var rates = new RateSum();
        var hasCounters = false;
        foreach (var column in target.Columns)
        {
            var metric = schema.Descriptors[column];
            if (metric.Kind == MetricKind.Gauge)
            {
                gauges.Add(metric, sample.Values[column]);
            }
            else
            {
                hasCounters = true;
                rates.Add(CounterRate.GetDisplayValue(schema, column, sample, previous));
            }
        }

        return hasCounters ? rates.Value : gauges.Value;
    }

    /// <summary>Samples that have not been added to a moving average yet, because they cannot make the rule fire.</summary>
    /// <param name="UntilMs">The end of the average's current bucket, or 0 if samples cannot be deferred.</param>
    private record struct DeferredSamples(long UntilMs, double Mean, int Count);
}
