using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>The program or user that an alert is about.</summary>
/// <param name="Program">The name of the program, or an empty string if the alert is about a user.</param>
/// <param name="User">The person, or an empty string for system accounts.</param>
internal sealed record ProgramSubject(string Program, string User)
{
    /// <summary>Whether the series of all people count, because the alert belongs to a query that may have summed them.</summary>
    public bool IncludesPeople { get; private init; }

    /// <summary>Returns null if the alert is about neither.</summary>
    public static ProgramSubject? Find(Condition condition, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        var subject = GetMetrics(condition).Select(metric => Find(metric, attributes)).FirstOrDefault(found => found is not null);
        return subject is { User: "" } && condition is QueryCondition query && HasAggregation(query.Query.Root)
            ? subject with { IncludesPeople = true }
            : subject;
    }

    /// <inheritdoc cref="Find(Condition, IEnumerable{KeyValuePair{string, string}})"/>
    public static ProgramSubject? Find(string metric, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        if (ProgramMetrics.IsProgramMetric(metric) && Get(ProgramMetrics.Attribute) is { } program)
        {
            return new ProgramSubject(program, Get(UserMetrics.Attribute) ?? "");
        }

        return UserMetrics.IsUserMetric(metric) && Get(UserMetrics.Attribute) is { } user ? new ProgramSubject("", user) : null;

        string? Get(string key) => attributes.FirstOrDefault(attribute => attribute.Key == key).Value;
    }

    public static bool ReadsMemory(Condition condition) =>
        GetMetrics(condition).Any(metric => metric is ProgramMetrics.Memory or UserMetrics.Memory);

    public bool IsFollowed(NodeSampleReceived latest) => latest.Schema.Descriptors.Any(
        series => (ProgramMetrics.IsProgramMetric(series.Name) || UserMetrics.IsUserMetric(series.Name)) && Matches(series));

    public bool IsMemoryEstimated(NodeSampleReceived latest) => GetValues(latest, ProgramMetrics.MemoryEstimated).Contains(1);

    /// <summary>Returns whether there is a CPU value but no memory value, which is the case until a pool has been measured.</summary>
    public bool IsMemoryPending(NodeSampleReceived latest)
    {
        var (cpu, memory) = Program.Length > 0 ? (ProgramMetrics.Cpu, ProgramMetrics.Memory) : (UserMetrics.Cpu, UserMetrics.Memory);
        return GetValues(latest, cpu).Zip(GetValues(latest, memory))
            .Any(values => values is (not MetricValue.Missing, MetricValue.Missing));
    }

    public override string ToString()
    {
        if (Program.Length == 0)
        {
            return $"user {User}";
        }

        return User.Length == 0 ? $"program {Program}" : $"program {Program} of {User}";
    }

    private static bool HasAggregation(Expression expression) => expression.DescendantsAndSelf().OfType<AggregateExpression>().Any();

    private static IEnumerable<string> GetMetrics(Condition condition) => condition switch
    {
        SeriesCondition series => [series.Metric],
        QueryCondition query => query.Selectors.Select(selector => selector.MetricName?.Replace('_', '.') ?? ""),
        _ => [],
    };

    private IEnumerable<long> GetValues(NodeSampleReceived latest, string metric) => latest.Schema.Descriptors.Index()
        .Where(column => column.Item.Name == metric && Matches(column.Item))
        .Select(column => latest.Sample.Values[column.Index]);

    private bool Matches(MetricDescriptor series) => (series.Attribute(ProgramMetrics.Attribute) ?? "") == Program
        && (IncludesPeople || (series.Attribute(UserMetrics.Attribute) ?? "") == User);
}
