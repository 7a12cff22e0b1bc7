using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>Builds the responses for a scoped caller.</summary>
/// <remarks>
/// Messages that can describe multiple nodes are copied field by field, so new fields are hidden until they are added here. Input messages
/// are never modified because they may be shared with other callers.
/// </remarks>
internal sealed class ResponseFilter(ScopeMatcher scope)
{
    public FleetFrame Filter(FleetFrame frame) => new()
    {
        SeedIncarnation = frame.SeedIncarnation,
        Version = frame.Version,
        Full = frame.Full,
        TimeMs = frame.TimeMs,
        Seed = Filter(frame.Seed),
        Status = Filter(frame.Status),
        Nodes = { scope.Filter(frame.Nodes).Select(Filter) },
    };

    public FleetAt Filter(FleetAt snapshot) => new()
    {
        TimeMs = snapshot.TimeMs,
        NowMs = snapshot.NowMs,
        More = snapshot.More,
        Seed = Filter(snapshot.Seed),
        Status = Filter(snapshot.Status),
        Nodes = { scope.Filter(snapshot.Nodes).Select(Filter) },
    };

    public NodeDetail Filter(NodeDetail detail)
    {
        List<int> visible = [.. Enumerable.Range(0, detail.Metrics.Count).Where(i => ContainsSeries(detail.Metrics[i]))];
        return new NodeDetail
        {
            Node = Filter(detail.Node),
            Metrics = { SelectVisible(detail.Metrics) },
            Current = { SelectVisible(detail.Current) },
            Totals = { SelectVisible(detail.Totals) },
            Processes = { detail.Processes },
            Transitions = { detail.Transitions.Select(Filter) },
            Evidence = new Evidence { MemberStatus = detail.Evidence?.MemberStatus ?? "" },
            Counters = detail.Counters,
            CollectorErrors = { detail.CollectorErrors },
            CollectorWarnings = { detail.CollectorWarnings },
            Coverage = detail.Coverage,
            Forecasts = { detail.Forecasts },
            SeedShedSamples = detail.SeedShedSamples,
            TimeMs = detail.TimeMs,
            FirstSeenMs = detail.FirstSeenMs,
            BlocksStored = detail.BlocksStored,
            BytesStored = detail.BytesStored,
            Maintenance = { detail.Maintenance },
            Outages = { detail.Outages.Select(Filter) },
        };

        IEnumerable<T> SelectVisible<T>(IReadOnlyList<T> values) => visible.Where(i => i < values.Count).Select(i => values[i]);
    }

    public EventsResponse Filter(EventsResponse events) => new()
    {
        Transitions = { events.Transitions.Where(t => scope.ContainsNode(t.NodeId)).Select(Filter) },
        Maintenance = { events.Maintenance.Where(m => scope.ContainsNode(m.NodeId)) },
        Checks = { events.Checks.Where(t => scope.ContainsCheck(t.NodeId)).Select(Filter) },
        Corrections =
        {
            events.Corrections
                .Where(e => e.IsCheck ? scope.ContainsCheck(e.Correction.NodeId) : scope.ContainsNode(e.Correction.NodeId))
                .Select(e => new CorrectionEvent(e) { Correction = Filter(e.Correction) }),
        },
        OmittedCorrections = events.OmittedCorrections,
        Removals = { events.Removals.Where(r => scope.ContainsNode(r.NodeId)) },
        RemovalsTruncated = events.RemovalsTruncated,
    };

    public AlertsFrame Filter(AlertsFrame frame) => new()
    {
        SeedIncarnation = frame.SeedIncarnation,
        Full = frame.Full,
        TimeMs = frame.TimeMs,
        Alerts = { frame.Alerts.Where(scope.ContainsAlert).Select(Filter) },
        Mutes = { frame.Mutes },
        Omitted = { frame.Omitted },
        OmittedFiringByNode = { frame.OmittedFiringByNode },
        Counts = frame.Counts,
    };

    public AlertsResponse Filter(AlertsResponse answer) => new()
    {
        Alerts = { answer.Alerts.Where(scope.ContainsAlert).Select(Filter) },
        OperatorEvents = { answer.OperatorEvents },
        Omitted = answer.Omitted,
        OmittedRenames = answer.OmittedRenames,
    };

    public ChecksFrame Filter(ChecksFrame frame) => new()
    {
        SeedIncarnation = frame.SeedIncarnation,
        Full = frame.Full,
        TimeMs = frame.TimeMs,
        Checks = { frame.Checks.Where(s => scope.ContainsCheck(s.Name)).Select(Filter) },
    };

    public CheckTestResult Filter(CheckTestResult result) =>
        new() { Locations = { result.Locations.Where(p => scope.ContainsNode(p.NodeId)) } };

    public MeshFrame Filter(MeshFrame frame) => new()
    {
        TimeMs = frame.TimeMs,
        Pairs = { frame.Pairs.Where(p => scope.ContainsNodeName(p.From) && scope.ContainsNodeName(p.To)) },
    };

    /// <summary>Redacts the outage reasons of a report that was generated for the scope.</summary>
    public ReportResponse Filter(ReportResponse report)
    {
        var copy = report.Clone();
        foreach (var outage in copy.Outages)
        {
            outage.Reason = Redact(outage.Reason);
        }

        return copy;
    }

    public QueryRefused Filter(QueryRefused error) =>
        new() { Reason = error.Reason, Text = error.Text, Choices = { error.Choices.Where(scope.ContainsSeries) } };

    private bool ContainsSeries(MetricDescriptorProto metric) =>
        scope.ContainsSeries(metric.Name, key => metric.Attributes.FirstOrDefault(a => a.Key == key)?.Value);

    private string Redact(string text) => ReasonRedactor.Redact(text, scope);

    /// <summary>
    /// Hides the name and address of a seed whose node is out of scope. The handlers have already limited the counts to the scope.
    /// </summary>
    private SeedInfo Filter(SeedInfo seed) => new()
    {
        Name = scope.ContainsNodeName(seed.Name) ? seed.Name : "",
        Address = scope.ContainsNodeName(seed.Name) ? seed.Address : "",
        Version = seed.Version,
        StartedMs = seed.StartedMs,
        AgentsConnected = seed.AgentsConnected,
        Containers = seed.Containers,
        Applications = seed.Applications,
    };

    /// <summary>Redacts the problems of a status that was computed for the scope.</summary>
    private StatusSummary? Filter(StatusSummary? status)
    {
        var copy = status?.Clone();
        foreach (var problem in copy?.Problems ?? [])
        {
            problem.Text = Redact(problem.Text);
        }

        return copy;
    }

    private FleetNode Filter(FleetNode node) => new()
    {
        NodeId = node.NodeId,
        Identity = node.Identity,
        Status = Filter(node.Status),
        Summary = node.Summary,
        CpuTrail = node.CpuTrail,
    };

    private NodeStatus? Filter(NodeStatus? status) => status is null ? null : new(status) { Reason = Redact(status.Reason) };

    private OutageSpan Filter(OutageSpan outage) => new() { FromMs = outage.FromMs, ToMs = outage.ToMs, Reason = Redact(outage.Reason) };

    /// <summary>Omits the evidence, which names the observing seed and every location of a check.</summary>
    private StateChanged Filter(StateChanged change) => new()
    {
        NodeId = change.NodeId,
        Name = change.Name,
        TimeMs = change.TimeMs,
        From = change.From,
        To = change.To,
        Reason = Redact(change.Reason),
        ScaledInMs = change.ScaledInMs,
        Corrections = { change.Corrections.Select(Filter) },
    };

    private AvailabilityCorrection Filter(AvailabilityCorrection correction) => new(correction) { Reason = Redact(correction.Reason) };

    private AlertInfo Filter(AlertInfo alert) =>
        new(alert) { Text = Redact(alert.Text), FiredText = Redact(alert.FiredText), Ended = Redact(alert.Ended), TextParts = null };

    private CheckInfo Filter(CheckInfo check) => new()
    {
        Name = check.Name,
        Kind = check.Kind,
        Target = check.Target,
        Status = check.ReasonParts.Count > 0
            ? new NodeStatus(check.Status) { Reason = CheckReason.Format(check.ReasonParts, scope) }
            : Filter(check.Status),
        Locations = { check.Locations.Where(p => scope.ContainsNode(p.NodeId)) },
        IntervalMs = check.IntervalMs,
        Quorum = check.Quorum,
        SlowerThanMs = check.SlowerThanMs,
        SlowWarningMs = check.SlowWarningMs,
        TlsInsecure = check.TlsInsecure,
        Labels = { check.Labels },
        Title = check.Title,
        Description = check.Description,
        Group = check.Group,
        Push = check.Push,
        HasWarning = check.HasWarning,
        HostNode = scope.ContainsNodeName(check.HostNode) ? check.HostNode : "",
        Transitions = { check.Transitions.Select(Filter) },
        Outages = { check.Outages.Select(Filter) },
    };
}
