using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Api;

/// <summary>Creates audit events for the requests in <see cref="RequestCatalog"/>.</summary>
internal static class CommandDescriptions
{
    public static AuditEvent Describe(AckAlert request) =>
        new(request.Undo ? "alert.unacknowledge" : "alert.acknowledge", request.Id, request.Reason);

    public static AuditEvent Describe(SetMute request)
    {
        string[] matchers =
        [
            request.AlertId,
            request.Rule.Length > 0 ? $"rule={request.Rule}" : "",
            request.Node.Length > 0 ? $"node={request.Node}" : "",
            .. request.Labels.Select(label => $"{label.Key}={label.Value}"),
        ];
        return new("silence.create", Join(" ", matchers), Join(": ", FormatDuration(request.ForMs), request.Reason));
    }

    public static AuditEvent Describe(SetMaintenance request) => request.ForMs == 0
        ? new("maintenance.end", request.Node, request.Reason) { Node = request.Node }
        : new("maintenance.start", request.Node, Join(": ", FormatDuration(request.ForMs), request.Reason)) { Node = request.Node };

    public static AuditEvent Describe(SaveMaintenance request) =>
        new(request.Maintenance.Length == 0 ? "maintenance.delete" : "maintenance.create", request.Name, request.Maintenance);

    public static AuditEvent Describe(OpenIncident request) => new("incident.create", request.Title, request.Text);

    public static AuditEvent Describe(UpdateIncident request) =>
        new(request.Resolve ? "incident.resolve" : "incident.update", request.Id.ToString(CultureInfo.InvariantCulture), request.Text);

    public static AuditEvent Describe(RunAction request) =>
        new(request.Verb == "log" ? "log.read" : "action.start", Join(" ", request.Verb, request.Target), request.Reason)
        {
            Node = request.Node,
        };

    public static AuditEvent? Describe(RolloutRequest request) => request.Operation switch
    {
        RolloutOperation.Start => new("rollout.start", "", request.Reason),
        RolloutOperation.Stop => new("rollout.stop", "", request.Reason),
        _ => null,
    };

    /// <summary>Describes a request that fails as a whole. Otherwise, each check has its own event.</summary>
    public static AuditEvent Describe(ChangeChecks request) => new(
        request.Action == CheckAction.Remove ? "config.delete" : "config.set", request.Names is [var name] ? $"checks/{name}" : "checks");

    public static AuditEvent Describe(LabelNodes request) => new(
        "node.label",
        string.Join(',', request.Nodes),
        string.Join(", ", request.Labels.Select(l => $"{l.Key}={l.Value}").Concat(request.Unset.Select(key => $"unset {key}"))));

    public static AuditEvent Describe(LogSearch request) => new(
        SearchTextRedactor.Action,
        request.Sources.Count > 0 ? string.Join(',', request.Sources) : "all logs",
        $"{TimestampFormat.Format(request.FromMs)} UTC "
            + (request.Follow ? "onward" : $"to {TimestampFormat.Format(request.ToMs)} UTC")
            + (request.Text.Length > 0 ? $"{SearchTextRedactor.TextPrefix}\"{request.Text}\"" : ""))
    {
        Node = request.Nodes.Count > 0 ? string.Join(',', request.Nodes) : "*",
    };

    public static AuditEvent Describe(CreateJoinToken request) => new(
        "join-token.create",
        request.Role.Length > 0 ? request.Role : PeerRoles.Agent,
        Join(
            ", ",
            FormatDuration(request.ForMs),
            request.Fleet ? "fleet" : "",
            request.Ephemeral ? "ephemeral" : "",
            request.Pool.Length > 0 ? $"pool {request.Pool}" : "",
            request.Names.Length > 0 ? $"names {request.Names}" : "",
            request.Uses > 1 ? $"uses {request.Uses}" : ""));

    public static AuditEvent Describe(InviteUser request)
    {
        var role = request.Role.Length > 0 ? $"role {request.Role}" : "";
        var scope = new ControlPlane.Auth.Scope([.. request.Nodes], [.. request.Checks]).Describe();
        return new("invitation.create", request.Name, Join(", ", role, scope, FormatDuration(request.ForMs))) { IsAdminOnly = true };
    }

    public static AuditEvent Describe(ImportConfig request) =>
        new("config.import", request.Format, FreeTextTruncator.Truncate(string.Join(", ", request.Files.Select(file => file.Name))));

    /// <summary>The counts precede the names, because the detail of a large import is truncated.</summary>
    public static string AddImportedEntries(string files, ImportReport report)
    {
        var changes = report.Entries.Where(entry => entry.Change is "created" or "updated").GroupBy(entry => entry.Change).ToList();
        var counts = changes.Select(entries => $"{entries.Count()} {entries.Key}").DefaultIfEmpty("nothing changed");
        var lists = changes.Select(entries => $"{entries.Key} {string.Join(", ", entries.Select(entry => $"{entry.Kind}/{entry.Name}"))}");
        return Join("; ", [$"{files}: {string.Join(", ", counts)}", .. lists]);
    }

    /// <summary>Describes a request that is audited only if it is denied.</summary>
    public static AuditEvent DescribeQuery(IMessage request) => request switch
    {
        ListConfigKinds => new("config.list", ""),
        ListConfig r => new("config.list", r.Kind),
        ExportConfig r => new("config.export", r.Kind),
        GetConfig r => new("config.read", $"{r.Kind}/{r.Name}"),
        PutConfig r => new("config.set", $"{r.Kind}/{r.Name}", "dry run"),
        DeleteConfig r => new("config.delete", $"{r.Kind}/{r.Name}", "dry run"),
        ApplyConfig => new("config.apply", "", "dry run"),
        ChangeChecks r => Describe(r) with { Detail = "dry run" },
        ImportConfig r => new("config.import", r.Format, "dry run"),
        KumaDatabasePart => new("config.import", "uptime-kuma", "upload"),
        RenameNode r => new("node.rename", r.Node, "dry run"),
        ReportJob r => new("job.report", r.Job),
        SeedListQuery or AnnounceAddress => new("seed.list", ""),
        DashboardHello or FleetPull or FleetAtQuery => new("node.list", ""),
        NodeQuery or ApplicationSeriesQuery or ProcessesQuery or FleetProcessesQuery or ChangesQuery => new("node.read", ""),
        DiskUsageQuery => new("disk.read", ""),
        PromQLRequest or PromQLNextPart => new("history.read", ""),
        HistoryQuery or HistoryOpen or HistoryNext or HistoryStop or TopQuery or ReplayQuery => new("history.read", ""),
        EventsQuery or NodeEventsQuery => new("event.list", ""),
        WorkloadsQuery => new("workload.list", ""),
        AlertsPull or AlertsQuery or MutesQuery => new("alert.list", ""),
        MaintenanceQuery => new("maintenance.list", ""),
        ChecksPull or MeshPull or PushUrlQuery => new("check.list", ""),
        ReportQuery or RenderReport or ComponentsQuery => new("report.read", ""),
        ListIncidents => new("incident.list", ""),
        ListReceiverTypes => new("receiver.list", ""),
        ListJoinTokens => new("join-token.list", ""),
        ListCertificates => new("certificate.list", ""),
        ListOutputs => new("output.list", ""),
        RolloutRequest => new("rollout.read", ""),
        LogPoll => new("log.search", ""),
        AuditQuery => new("audit.read", ""),
        ActionsQuery or ActionNext or ActionStop => new("action.read", ""),
        _ => new("request.send", request.Descriptor.Name),
    };

    private static string FormatDuration(long durationMs) => durationMs > 0 ? $"for {Durations.Format(durationMs)}" : "";

    private static string Join(string separator, params string[] parts) => string.Join(separator, parts.Where(part => part.Length > 0));
}
