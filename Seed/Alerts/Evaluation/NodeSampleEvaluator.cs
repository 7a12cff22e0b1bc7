using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>A rule's condition on columns of one node: how far it has got, and where the value is going.</summary>
internal sealed class RuleInstance(RuleTarget target, ConditionState progress)
{
    public RuleTarget Target { get; set; } = target;
    public ConditionState Progress { get; } = progress;

    /// <summary>Where the value is going; null when neither the condition nor the rule's text needs it.</summary>
    public Trend? Trend { get; set; }

    /// <summary>Since when the column is missing; null while it is there. Steady clock.</summary>
    public long? MissingSinceMs { get; set; }
}

/// <summary>A stream of samples of one node, and the checks on it.</summary>
/// <param name="isFacts">The seed itself measures it.</param>
internal sealed class NodeSampleEvaluator(bool isFacts)
{
    private readonly Dictionary<AlertKey, RuleInstance> _byKey = [];
    private RuleInstance[] _checks = [];
    private Sample? _before;

    public bool IsFacts => isFacts;

    /// <summary>The rules' columns in the current schema, or null before the first sample.</summary>
    public CompiledSchema? Compiled { get; private set; }

    /// <summary>All checks, also those whose column is missing at present.</summary>
    public IEnumerable<RuleInstance> Checks => _byKey.Values;

    public IEnumerable<RuleInstance> Missing => HasMissing ? _byKey.Values.Where(s => s.MissingSinceMs is not null) : [];

    public bool HasMissing { get; private set; }

    /// <summary>Sets other columns or rules: checks that continue keep their progress.</summary>
    /// <param name="fresh">Called for each check whose trend lacks a past.</param>
    public void Use(CompiledSchema compiled, Func<Rule, string, ConditionState> make, Action<RuleInstance> fresh, long nowMs)
    {
        if (Compiled?.Schema.Hash != compiled.Schema.Hash)
        {
            // An increase in the second in which the schema changes must still be seen.
            _before = _before is null ? null : compiled.Schema.Convert(_before, Compiled!.Schema);
        }

        Compiled = compiled;
        var present = new HashSet<AlertKey>();
        var checks = new List<RuleInstance>();
        foreach (var target in compiled.Targets)
        {
            var progress = make(target.Rule, target.Instance);
            if (!_byKey.TryGetValue(progress.Key, out var check))
            {
                _byKey.Add(progress.Key, check = new RuleInstance(target, progress));
            }

            check.Target = target;
            check.Progress.Rule = target.Rule;
            check.MissingSinceMs = null;
            if (!target.Rule.WantsTrend)
            {
                check.Trend = null;
            }
            else if (check.Trend is null)
            {
                check.Trend = new Trend(OverMs(target.Rule));
                fresh(check);
            }

            present.Add(progress.Key);
            checks.Add(check);
        }

        foreach (var (key, check) in _byKey)
        {
            if (!present.Contains(key))
            {
                check.MissingSinceMs ??= nowMs;
            }
        }

        _checks = [.. checks];
        HasMissing = _byKey.Count > present.Count;
    }

    public bool Has(AlertKey key) => _byKey.ContainsKey(key);

    public void Remove(AlertKey key)
    {
        _byKey.Remove(key);
        HasMissing = Missing.Any();
    }

    /// <summary>Takes a sample; calls <paramref name="found"/> for each check on which something changed.</summary>
    public void Take(Sample sample, long nowMs, Action<RuleInstance, ConditionStep> found)
    {
        foreach (var check in _checks)
        {
            var progress = check.Progress;
            var value = Read(check.Target, sample);
            progress.Value = value;
            var moved = check.Trend?.Add(sample.TimeMs, value) ?? false;
            var isThere = !double.IsNaN(value) || IsAnyMeasured(check.Target.Columns, sample.Values);
            var isTrue = check.Target.Condition.Test(new ColumnReading(value, isThere, check.Trend, moved, progress.IsTrue));
            if (isTrue is false && progress.Phase == ConditionPhase.Clear)
            {
                continue;
            }

            found(check, progress.Observe(isTrue, nowMs));
        }

        _before = sample;
    }

    public static long OverMs(Rule rule) => rule.TrendOverMs ?? 3_600_000;

    private static bool IsAnyMeasured(int[] columns, long[] values) => Array.Exists(columns, c => values[c] != MetricValue.Missing);

    private double Read(RuleTarget target, Sample sample)
    {
        var schema = Compiled!.Schema;
        if (target.Columns is [var only])
        {
            return CounterRate.ValueOf(schema, only, sample, _before);
        }

        var levels = new LevelSum();
        var rates = new RateSum();
        var counters = false;
        foreach (var column in target.Columns)
        {
            var metric = schema.Descriptors[column];
            if (metric.Kind == MetricKind.Gauge)
            {
                levels.Add(metric, sample.Values[column]);
            }
            else
            {
                counters = true;
                rates.Add(CounterRate.ValueOf(schema, column, sample, _before));
            }
        }

        return counters ? rates.Value : levels.Value;
    }
}
