namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleAlerts
{
    private static readonly long NowMs = SampleFleet.Now.ToUnixTimeMilliseconds();

    public static AlertsFrame CreateFrame(long version = 1)
    {
        var frame = new AlertsFrame
        {
            SeedIncarnation = 77,
            Version = version,
            Full = true,
            TimeMs = NowMs,
            Counts = new AlertCounts { Critical = 2, Warning = 1, Acknowledged = 1, Muted = 2, Pending = 1, Unknown = 1 },
        };
        frame.Alerts.Add(CreateAlert(
            "a17",
            "filesystem-full",
            2,
            Severity.Critical,
            "/var is 93 % full (sda2), full in 3 h",
            140_000,
            "system.filesystem.utilization",
            "mountpoint=/var"));
        frame.Alerts.Add(
            CreateAlert("a18", "node-unreachable", 12, Severity.Critical, "no heartbeat for 3.1 s (phi 8.4)", 131_000, "", ""));
        frame.Alerts.Add(CreateAlert(
            "a12", "cpu-busy", 6, Severity.Warning, "sustained high CPU usage (97 %)", 2_400_000, "system.cpu.utilization", ""));
        frame.Alerts.Add(
            CreateAlert("", "swap-storm", 9, Severity.Warning, "evil\u001b[31m text\u202E", 20_000, "system.paging.operations", ""));
        frame.Alerts.Add(CreateAlert(
            "a3",
            "interface-errors",
            5,
            Severity.Warning,
            "eth0 has receive errors (12/s)",
            8_000_000,
            "system.network.errors",
            "device=eth0"));
        frame.Alerts.Add(CreateAlert(
            "a9",
            "memory-pressure",
            8,
            Severity.Critical,
            "memory pressure: tasks are stalled 21 % of the time",
            900_000,
            "system.linux.psi",
            ""));
        frame.Alerts.Add(CreateAlert("a15", "clock-skew", 3, Severity.Info, "clock skew relative to the seed is 1.7 s", 500_000, "", ""));
        frame.Alerts.Add(
            CreateAlert("a16", "cpu-busy", 18, Severity.Warning, "sustained high CPU usage (99 %)", 700_000, "system.cpu.utilization", ""));
        frame.Alerts[0].Deliveries.Add(CreateDelivery("ops-mail", DeliveryState.Delivered, frame.Alerts[0]));
        frame.Alerts[1].Deliveries.Add(CreateDelivery("ops-mail", DeliveryState.Delivered, frame.Alerts[1]));
        frame.Alerts[1].Deliveries.Add(CreateDelivery("pager", DeliveryState.Retrying, frame.Alerts[1], "HTTP 503: service unavailable"));
        frame.Alerts[3].State = AlertState.Pending;
        frame.Alerts[3].FiredMs = 0;
        frame.Alerts[4].State = AlertState.Unknown;
        frame.Alerts[5].Acknowledged = new Attribution { User = "ann@desk", TimeMs = NowMs - 600_000, Reason = "restarting the job" };
        frame.Alerts[6].MuteId = "s2";
        frame.Alerts[6].MutedUntilMs = NowMs + 3_600_000;
        frame.Alerts[6].Suppressions.Add(
            new AlertSuppression { Kind = "silenced", Reason = "muted by ann (s2)", UntilMs = NowMs + 3_600_000 });
        frame.Alerts[7].Held = true;
        frame.Alerts[7].Suppressions.Add(
            new AlertSuppression { Kind = "maintenance", Reason = "in maintenance", UntilMs = NowMs + 7_200_000 });
        frame.Mutes.Add(new MuteInfo
        {
            Id = "s2",
            Rule = "clock-*",
            FromMs = NowMs,
            UntilMs = NowMs + 3_600_000,
            Set = new Attribution { User = "bob@desk", TimeMs = NowMs, Reason = "NTP migration" },
        });
        return frame;
    }

    public static AlertsResponse CreateHistory()
    {
        var response = new AlertsResponse();
        for (var i = 0; i < 30; i++)
        {
            var alert = CreateAlert(
                $"a{i}",
                i % 2 == 0 ? "node-unreachable" : "filesystem-full",
                i % 26,
                (Severity)(1 + (i % 3)),
                "threshold exceeded",
                3_600_000L * (i + 1),
                "",
                "");
            alert.State = AlertState.Resolved;
            alert.FiredText = alert.Text;
            alert.Text = $"{alert.Node} is back to normal";
            alert.ResolvedMs = alert.FiredMs + (60_000L * i);
            alert.Ended = "cleared";
            response.Alerts.Add(alert);
        }

        return response;
    }

    private static AlertDelivery CreateDelivery(string receiver, DeliveryState state, AlertInfo alert, string error = "") =>
        new() { Receiver = receiver, State = state, TimeMs = alert.FiredMs + 2_000, Error = error };

    private static AlertInfo CreateAlert(
        string id, string rule, int node, Severity severity, string text, long agoMs, string metric, string attribute)
    {
        var alert = new AlertInfo
        {
            Id = id,
            Rule = rule,
            NodeId = $"id-{node}",
            Node = SampleFleet.CreateNode(node).Identity.Name,
            Severity = severity,
            State = AlertState.Firing,
            Text = text,
            Metric = metric,
            SinceMs = NowMs - agoMs - 30_000,
            FiredMs = NowMs - agoMs,
            Notified = { "ops-mail" },
            Labels = { ["rack"] = $"a{node % 4}" },
        };
        if (attribute.Split('=') is [var key, var value])
        {
            alert.Attributes[key] = value;
        }

        return alert;
    }
}
