namespace ClusterMonitor.Tui.Tests.Samples;

/// <summary>Statuses for <see cref="SampleFleet"/>, in the form in which the seed sends them.</summary>
internal static class SampleStatus
{
    private static readonly long NowMs = SampleFleet.Now.ToUnixTimeMilliseconds();

    /// <summary>Creates a status without problems, so that the node list has the selection and the whole screen.</summary>
    public static StatusSummary Create(IReadOnlyList<FleetNode> nodes) => new()
    {
        Version = 1,
        Text = $"{nodes.Count(node => node.Status.State == AvailabilityUp)} of {nodes.Count} nodes are up",
        Urgency =
        {
            from state in new[] { AvailabilityDown, AvailabilityUnreachable, AvailabilitySuspect }
            select new UrgencyGroup { NodeIds = { nodes.Where(node => node.Status.State == state).Select(node => node.NodeId) } },
        },
    };

    /// <summary>Applies the sample alerts, one problem of each kind, a notification warning and maintenance for node 0.</summary>
    public static void ApplyProblems(AppState state)
    {
        state.Alerts.Apply(SampleAlerts.CreateFrame());
        var checks = CreateProblem(ProblemKind.Check, "down", node: null, 4, "HTTP 502 (from oslo, paris, tokyo)");
        checks.Names.Add(["api", "blog", "cart", "docs", "shop"]);
        checks.Count = 5;
        var acknowledged = CreateProblem(ProblemKind.Alert, "memory-pressure", 8, 3_000, "tasks are stalled 21 % of the time", "a9");
        acknowledged.AcknowledgedBy = "ann@desk";
        var warning = CreateProblem(ProblemKind.Alert, "cpu-busy", 6, 75, "sustained high CPU usage (97 %)", "a12");
        warning.Severity = Severity.Warning;
        var inMaintenance = SampleFleet.CreateNode(0);
        inMaintenance.Status.MaintenanceUntilMs = NowMs + 1_800_000;
        inMaintenance.Status.MaintenanceReason = "new kernel";
        state.Apply(new FleetFrame
        {
            SeedIncarnation = 77,
            Version = 1,
            TimeMs = NowMs,
            Nodes = { inMaintenance },
            Status = new StatusSummary
            {
                Version = 2,
                Severity = Severity.Critical,
                Text = "gpu-a005.hall1 is down, gpu-a012.hall1 is unreachable, 5 checks down",
                Detail = "2 critical, 1 warning, 1 alert acknowledged, 1 node in maintenance",
                ProblemCount = 6,
                Problems =
                {
                    CreateProblem(ProblemKind.Node, "down", 5, 0, "no heartbeat; 2 checks down"),
                    CreateProblem(ProblemKind.Node, "unreachable", 12, 2, "no heartbeat (phi 8.4)", "a18"),
                    checks,
                    CreateProblem(ProblemKind.Alert, "filesystem-full", 2, 13, "/var is 93 % full (sda2), full in 3 h", "a17"),
                    warning,
                    acknowledged,
                },
                Urgency =
                {
                    new UrgencyGroup { NodeIds = { "id-5" } },
                    new UrgencyGroup { NodeIds = { "id-12" }, AlertSeverity = Severity.Critical },
                    new UrgencyGroup { NodeIds = { "id-2" }, AlertSeverity = Severity.Critical },
                    new UrgencyGroup { NodeIds = { "id-7" } },
                    new UrgencyGroup { NodeIds = { "id-6" }, AlertSeverity = Severity.Warning },
                },
                Checks = { new StateCount { State = AvailabilityDown, Count = 5 } },
                Warnings = { new NotificationWarning { Text = "nobody will be notified: receiver ops is paused" } },
            },
        });
    }

    private static StatusProblem CreateProblem(ProblemKind kind, string cause, int? node, int minutes, string text, string alertId = "")
    {
        var problem = new StatusProblem
        {
            Kind = kind,
            Severity = Severity.Critical,
            Cause = cause,
            Count = 1,
            SinceMs = NowMs - (minutes * 60_000L),
            Text = text,
            AlertId = alertId,
            AlertIds = { alertId.Length > 0 ? [alertId] : Array.Empty<string>() },
        };
        if (node is { } index)
        {
            problem.Names.Add(SampleFleet.CreateNode(index).Identity.Name);
            problem.NodeId = $"id-{index}";
        }

        return problem;
    }
}
