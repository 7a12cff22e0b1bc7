using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>
/// Gives each invalid file or entry its own series, so that a new problem raises an alert while the alert for another one is open. The
/// series without attributes counts the seeds that report a problem.
/// </summary>
internal sealed class ConfigProblemSeries
{
    public const string Metric = "monitor.seed.config.failing";
    private const string SourceAttribute = "source";
    private const int MaxListedWarnings = 3;

    /// <summary>The value of <c>{source}</c> for the series without attributes.</summary>
    private const string SeedsSource = "the files of the seeds";

    private Dictionary<string, string> _reasons = [];
    private List<string> _sources = [];
    private bool _isComplete;
    private bool _areScrapeTargetsKnown;
    private (MetricSchema Base, MetricSchema Extended)? _schemas;

    /// <summary>Gets the descriptions of the problems that have a single series each.</summary>
    public (string? Backup, string? Storage, string? History, string? Expiry) Texts { get; private set; }

    /// <param name="openAlerts">The open alerts. A source keeps its series until its alert has resolved.</param>
    /// <returns>True if the text of any problem has changed.</returns>
    public bool Update(ConfigProblemReport report, IEnumerable<AlertInfo> openAlerts)
    {
        var previous = _reasons;
        _reasons = report.Rules.Concat(report.Checks ?? []).Concat(report.ScrapeTargets ?? [])
            .DistinctBy(p => p.Source)
            .ToDictionary(p => p.Source, p => p.Text);
        if (report.ScrapeTargetError is { } error)
        {
            _reasons[error.Source] = error.Text;
        }

        _isComplete = report.Checks is not null;
        _areScrapeTargetsKnown = report.ScrapeTargets is not null;
        List<string> sources =
        [
            .. openAlerts.Where(alert => alert.Metric == Metric).Select(alert => alert.Attributes.GetValueOrDefault(SourceAttribute))
                .OfType<string>().Union(_reasons.Keys).Order(StringComparer.Ordinal),
        ];
        if (!sources.SequenceEqual(_sources))
        {
            _sources = sources;
            _schemas = null;
        }

        if (report.Seeds.Count > 0)
        {
            _reasons[SeedsSource] = string.Join("; ", report.Seeds);
        }

        var previousTexts = Texts;
        var backups = string.Join("; ", report.Backups);
        Texts = (backups, report.WriteFailures?.Text, report.ReadFailures?.Text, Summarize(report.ExpiryWarnings));
        return _reasons.Except(previous).Any() || Texts != previousTexts;
    }

    public static string GetSource(RuleTarget target) => target.Attributes is [{ Value: var source }] ? source : SeedsSource;

    /// <summary>Returns the text of the problem that a series describes, or of all problems if the rule sums the series.</summary>
    public string GetReason(RuleTarget target) =>
        target.Condition.Sum ? string.Join("; ", _reasons.Values) : _reasons.GetValueOrDefault(GetSource(target), "");

    /// <summary>Appends one column per source.</summary>
    public (MetricSchema Schema, Sample Sample) Extend(MetricSchema schema, Sample sample)
    {
        if (!ReferenceEquals(_schemas?.Base, schema))
        {
            _schemas = (schema, new MetricSchema(schema.Descriptors.Concat(
                _sources.Select(source => MetricDescriptor.Of(Metric, "{seed}", MetricKind.Gauge, 0, (SourceAttribute, source))))));
        }

        var values = _sources.Select(source => _reasons.ContainsKey(source) ? 1 : IsKnown(source) ? 0 : MetricValue.Missing);
        return (_schemas!.Value.Extended, new Sample(sample.TimeMs, [.. sample.Values, .. values], []));
    }

    private static string Summarize(IReadOnlyList<string> warnings)
    {
        var text = string.Join("; ", warnings.Take(MaxListedWarnings));
        return warnings.Count > MaxListedWarnings ? $"{text}; and {warnings.Count - MaxListedWarnings} more" : text;
    }

    private bool IsKnown(string source) =>
        source.StartsWith(ScrapeTargetCatalog.Kind, StringComparison.Ordinal) ? _areScrapeTargetsKnown : _isComplete;
}
