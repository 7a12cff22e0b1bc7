using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.Top;
using Google.Protobuf;

namespace ClusterMonitor.Tui.Tests.Samples;

/// <summary>Deterministic fleet data for the golden screens and other dashboard tests.</summary>
internal static class SampleFleet
{
    public static readonly DateTimeOffset Now = new(2026, 11, 21, 18, 4, 2, 250, TimeSpan.Zero);

    private static readonly long NowMs = Now.ToUnixTimeMilliseconds();

    public static AppState CreateState(Theme theme, TimeProvider? time = null, int nodes = 26)
    {
        var state = new AppState(new Clock(time ?? new ManualTimeProvider(Now)), "10.0.0.5:4053", theme, ViewCatalog.Default);
        state.IsAdmin = true;
        state.Nodes.SortBy(NodeColumn.Name, descending: false);
        state.Apply(CreateFrame(nodes));
        state.Alerts.Apply(new AlertsFrame { Full = true });
        return state;
    }

    /// <summary>Creates the state of a dashboard that has not received a response from the seed yet.</summary>
    public static AppState CreateUnconnectedState(TimeProvider time, Func<QuitDecision>? confirmQuit = null) =>
        new(new Clock(time), "seed", new Theme(ColorDepth.None, GlyphTier.Ascii), ViewCatalog.Default, confirmQuit);

    public static FleetFrame CreateFrame(int nodes, long version = 1)
    {
        var frame = new FleetFrame
        {
            SeedIncarnation = 77,
            Version = version,
            Full = true,
            TimeMs = NowMs,
            Seed = new SeedInfo
            {
                Name = "seed-1",
                Address = "akka.ssl.tcp://clustermonitor@10.0.0.5:4053",
                Version = "0.1.0",
                AgentsConnected = nodes,
                DashboardsConnected = 2,
            },
        };
        for (var i = 0; i < nodes; i++)
        {
            frame.Nodes.Add(CreateNode(i));
        }

        frame.Status = SampleStatus.Create(frame.Nodes);
        return frame;
    }

    /// <summary>Creates a delta frame that contains only the per-second metrics.</summary>
    public static FleetFrame CreateDeltaFrame(int nodes, int second)
    {
        var frame = new FleetFrame { SeedIncarnation = 77, Version = 1 + second, TimeMs = NowMs + (second * 1000L) };
        for (var i = 0; i < nodes; i++)
        {
            frame.Nodes.Add(new FleetNode { NodeId = $"id-{i}", Summary = CreateSummary(i, second) });
        }

        return frame;
    }

    public static FleetNode CreateNode(int i)
    {
        var random = new Random(i);
        var state = GetState(i);
        var hasMetrics = state is AvailabilityUp or AvailabilitySuspect;
        var node = new FleetNode
        {
            NodeId = $"id-{i}",
            Identity = new NodeIdentity
            {
                Name = GetName(i),
                Address = $"akka.ssl.tcp://clustermonitor@10.0.1.{i + 1}:41000",
                Incarnation = 0xABCD_0000_0000_0000 + (ulong)i,
                AgentVersion = "0.1.0",
                Os = "Debian GNU/Linux 12 (bookworm)",
                Kernel = "Linux 6.1.0-25-amd64",
                Cores = 8,
                MemoryBytes = 16_712_000_000,
                BootedMs = NowMs - 1_483_200_000,
                StartedMs = NowMs - 7_200_000,
            },
            Status = CreateStatus(i, state),
        };
        node.Identity.Labels["rack"] = $"a{i % 4}";
        node.Identity.Labels["role"] = i % 3 == 0 ? "web" : "db";
        if (state != AvailabilityJoining)
        {
            node.Summary = CreateSummary(i, 0);
            node.Summary.TimeMs = hasMetrics ? NowMs - 250 : NowMs - 132_000;
        }

        if (hasMetrics)
        {
            var level = random.NextDouble();
            var trail = new byte[60];
            for (var s = 0; s < trail.Length; s++)
            {
                level = Math.Clamp(level + ((random.NextDouble() - 0.5) * 0.3), 0, 1);
                trail[s] = i == 4 && s is > 20 and < 30 ? CpuTrail.Gap : (byte)(level * 200);
            }

            trail[^1] = (byte)(node.Summary!.Cpu * 200);
            node.CpuTrail = ByteString.CopyFrom(trail);
        }

        return node;
    }

    public static NodeSummary CreateSummary(int i, int second)
    {
        var random = new Random((i * 7919) + second);
        var baseline = new Random(i);
        return new NodeSummary
        {
            TimeMs = NowMs - 250 + (second * 1000L),
            Cpu = (float)Math.Clamp(baseline.NextDouble() + ((random.NextDouble() - 0.5) * 0.2), 0, 1),
            Memory = (float)(0.1 + (baseline.NextDouble() * 0.88)),
            Swap = i % 5 == 1 ? float.NaN : (float)(baseline.NextDouble() * 0.2),
            Disk = (float)(0.2 + (baseline.NextDouble() * 0.78)),
            RxBytesPerS = Math.Pow(10, 2 + (random.NextDouble() * 7)),
            TxBytesPerS = Math.Pow(10, 2 + (random.NextDouble() * 7)),
            ReadBytesPerS = Math.Pow(10, 3 + (random.NextDouble() * 5)),
            WriteBytesPerS = Math.Pow(10, 3 + (random.NextDouble() * 5)),
            Load1 = (float)(random.NextDouble() * 12),
        };
    }

    /// <summary>Opens a node and loads sample details and charts for it.</summary>
    public static void OpenNode(AppState state, int i)
    {
        state.OpenNode($"id-{i}");
        LoadNodeData(state, i);
    }

    /// <summary>Loads sample details and charts for a node that is already open.</summary>
    public static void LoadNodeData(AppState state, int i)
    {
        state.Node.ApplyDetail(CreateDetail(i));
        foreach (var (chart, request) in state.Node.GetRequests().Where(q => q.QueueName == "charts").Index().ToList())
        {
            var response = new HistoryResponse();
            response.Series.Add(CreateSeries(chart, state.Node.DisplayedRange, state.Node.ChartEndMs ?? NowMs));
            request.OnResponse(response);
        }
    }

    /// <summary>Moves the dashboard 6 min 12 s into the past and optionally opens a node.</summary>
    public static void TravelToPast(AppState state, int nodes, int? open = null)
    {
        state.SeekTo(NowMs - 372_000);
        state.Apply(CreateFleetAt(state.TimeTravel.SelectedTimeMs!.Value, nodes));
        if (open is { } node)
        {
            OpenNode(state, node);
            var metrics = NodeHistoryQueries.SelectMetrics(CreateDetail(node).Metrics);
            var values = new NodeDetail();
            values.Metrics.Add(metrics);
            values.Current.Add(metrics.Select((m, k) => m.Name switch
            {
                "system.filesystem.limit" => 100e9,
                "system.filesystem.usage" => 10e9 * (1 + (k % 8)),
                "system.network.errors" => 0,
                "system.disk.io_time" => 0.21,
                "hw.temperature" => 50 + (k % 8),
                "system.cpu.utilization" or "system.filesystem.utilization" => 0.1 + (k % 8 * 0.1),
                _ => 1e6 * (k + 1),
            }));
            state.Node.ApplyHistoricalValues(values);
        }
    }

    /// <summary>Creates a historical snapshot in which node 5 is still up and node 7, which is suspect in the live data, is down.</summary>
    public static FleetAt CreateFleetAt(long timeMs, int nodes)
    {
        var snapshot = new FleetAt
        {
            TimeMs = timeMs,
            NowMs = NowMs,
            Seed = new SeedInfo { Name = "seed-1", Address = "akka.ssl.tcp://clustermonitor@10.0.0.5:4053" },
        };
        for (var i = 0; i < nodes; i++)
        {
            var node = CreateNode(i);
            var state = i == 5 ? AvailabilityUp : i == 7 ? AvailabilityDown : GetState(i);
            node.Status = CreateStatus(i, state);
            node.Status.SinceMs = timeMs - 1_000_000;
            node.Summary = state is AvailabilityUp or AvailabilitySuspect ? CreateSummary(i, 77) : null;
            if (node.Summary is { } summary)
            {
                summary.TimeMs = timeMs - 200;
            }

            snapshot.Nodes.Add(node);
        }

        snapshot.Status = SampleStatus.Create(snapshot.Nodes);
        return snapshot;
    }

    /// <summary>Opens the top view and loads a network traffic ranking.</summary>
    public static void OpenTopView(AppState state, int nodes)
    {
        state.ShowView<TopView>();
        state.Top.CycleMetric(4);
        var response = new TopResponse { Unit = "By/s", Nodes = nodes, NodesWithout = 3, StepMs = 1000 };
        for (var i = 0; i < nodes - 3; i++)
        {
            var mean = 120e6 / (1 + (i * i * 0.2));
            response.Entries.Add(new TopEntry
            {
                NodeId = $"id-{i}",
                Node = GetName(i),
                Mean = mean,
                Max = mean * 1.7,
                MaxMs = NowMs - (i * 21_000),
                Min = mean * 0.2,
                Last = mean * 1.1,
            });
        }

        state.Top.Apply(state.Top.GetSelection(null), response);
    }

    public static HistorySeries CreateSeries(int chart, ChartRange range) => CreateSeries(chart, range, NowMs);

    public static HistorySeries CreateSeries(int chart, ChartRange range, long endMs)
    {
        var random = new Random(chart + 41);
        var isRate = chart is >= 2 and <= 5;
        var series = new HistorySeries { Unit = isRate ? "By/s" : "1" };
        var step = (long)range.Step.TotalMilliseconds;
        var count = (int)(range.Span / range.Step);
        var level = 0.4;
        for (var k = count; k > 0; k--)
        {
            level = Math.Clamp(level + ((random.NextDouble() - 0.5) * (chart is 1 or 6 or 7 ? 0.02 : 0.16)), 0.02, 0.98);

            // Leave a gap in the series to simulate missing samples.
            if (k > count / 5 && k < count / 4)
            {
                continue;
            }

            var value = isRate ? level * 90e6 : level;
            series.Add(((endMs / step) - k) * step, value, value, value);
        }

        return series;
    }

    public static EventsResponse CreateEvents()
    {
        var response = new EventsResponse();
        for (var i = 25; i >= 0; i--)
        {
            response.Transitions.Add(CreateTransition(
                i,
                60_000L * i * i,
                i % 3 == 0 ? AvailabilitySuspect : AvailabilityUp,
                i % 3 == 0 ? AvailabilityUnreachable : AvailabilitySuspect));
        }

        response.Refusals.Add(new AdmissionRejected
        {
            TimeMs = NowMs - 90_000,
            Name = "web-3",
            ClaimedBy = "10.0.9.9",
            Reason = "the name \"web-3\" is already in use by the node at 10.0.0.3",
        });
        return response;
    }

    public static NodeDetail CreateDetail(int i)
    {
        var detail = new NodeDetail
        {
            Node = CreateNode(i),
            TimeMs = NowMs,
            FirstSeenMs = NowMs - (20L * 3_600_000),
            BlocksStored = 8640,
            BytesStored = 9_000_000,
            Evidence = new Evidence
            {
                Observer = "seed-1",
                Phi = 0.42,
                Link = LinkState.LinkAlive,
                MemberStatus = "Up",
                LastHeartbeatMs = NowMs - 300,
                LastSampleMs = NowMs - 250,
            },
            Counters = new AgentCounters { MissedTicks = 2, LateTicks = 5, OutboxBlocks = 1, OutboxBytes = 2048 },
        };
        detail.Transitions.Add(CreateTransition(i, 600_000, AvailabilityUnreachable, AvailabilityUp));
        detail.Transitions.Add(CreateTransition(i, 1_500_000, AvailabilitySuspect, AvailabilityUnreachable));
        detail.Transitions.Add(CreateTransition(i, 1_505_000, AvailabilityUp, AvailabilitySuspect));
        detail.Transitions.Add(CreateTransition(i, 9_000_000, AvailabilityDown, AvailabilityUp));
        detail.Transitions.Add(CreateTransition(i, 12_000_000, AvailabilityUp, AvailabilityDown));
        detail.Transitions.Add(CreateTransition(i, 72_000_000, AvailabilityJoining, AvailabilityUp));
        detail.Outages.Add(
            new OutageSpan { FromMs = NowMs - 1_500_000, ToMs = NowMs - 600_000, Reason = GetReason(AvailabilityUnreachable) });
        detail.Outages.Add(new OutageSpan { FromMs = NowMs - 12_000_000, ToMs = NowMs - 9_000_000, Reason = GetReason(AvailabilityDown) });
        AddMetrics(detail);
        string[] names = ["postgres", "nginx", "dotnet", "kworker/u16:3-events_unbound", "sshd", "systemd-journal", "redis-server", "cron"];
        for (var p = 0; p < names.Length; p++)
        {
            detail.Processes.Add(new ProcessEntry
            {
                Pid = 812 + (p * 1111),
                Name = names[p],
                User = p == 0 ? "postgres" : "www-data",
                CpuPermyriad = 14_200 / (p + 1),
                ResidentBytes = 1_400_000_000L / ((p * 3) + 1),
                Threads = 4 + (p * 9),
            });
        }

        return detail;
    }

    private static void AddMetrics(NodeDetail detail)
    {
        for (var cpu = 0; cpu < 8; cpu++)
        {
            Add("system.cpu.utilization", 0.08 * (cpu + 1), ("cpu", $"{cpu}"), ("state", "user"));
            Add("system.cpu.utilization", 0.03, ("cpu", $"{cpu}"), ("state", "system"));
            Add("system.cpu.utilization", 0.97 - (0.08 * (cpu + 1)), ("cpu", $"{cpu}"), ("state", "idle"));
        }

        foreach (var (mount, used, limit) in new[]
        {
            ("/", 41e9, 100e9),
            ("/var/lib/postgresql", 1.82e12, 1.95e12),
            ("/boot", 0.12e9, 0.5e9),
        })
        {
            Add("system.filesystem.utilization", used / limit, ("mountpoint", mount), ("state", "used"));
            Add("system.filesystem.usage", used, ("mountpoint", mount), ("state", "used"));
            Add("system.filesystem.limit", limit, ("mountpoint", mount));
        }

        foreach (var (device, rx, tx) in new[] { ("eth0", 91.2e6, 3.4e6), ("wg0", 812, 77.0) })
        {
            Add("system.network.io", rx, ("device", device), ("direction", "receive"));
            Add("system.network.io", tx, ("device", device), ("direction", "transmit"));
            Add("system.network.errors", device == "wg0" ? 2 : 0, ("device", device), ("direction", "receive"));
        }

        Add("system.cpu.load_average.1m", 6.42);
        Add("system.cpu.load_average.5m", 4.8);
        Add("system.cpu.load_average.15m", 2.07);
        Add("system.disk.io", 4.1e6, ("device", "nvme0n1"), ("direction", "read"));
        Add("system.disk.io", 18.7e6, ("device", "nvme0n1"), ("direction", "write"));
        Add("system.disk.io_time", 0.37, ("device", "nvme0n1"));
        Add("hw.temperature", 61.5, ("sensor", "coretemp Package id 0"));
        Add("hw.temperature", 44, ("sensor", "nvme Composite"));

        void Add(string name, double value, params (string Key, string Value)[] attributes)
        {
            var metric = new MetricDescriptorProto { Name = name };
            metric.Attributes.AddRange(attributes.Select(a => new MetricAttribute { Key = a.Key, Value = a.Value }));
            detail.Metrics.Add(metric);
            detail.Current.Add(value);
        }
    }

    private static StateChanged CreateTransition(int i, long agoMs, AvailabilityState from, AvailabilityState to) => new()
    {
        NodeId = $"id-{i}",
        Name = GetName(i),
        TimeMs = NowMs - agoMs,
        From = from,
        To = to,
        Reason = GetReason(to),
    };

    private static NodeStatus CreateStatus(int i, AvailabilityState state) => new()
    {
        State = state,
        SinceMs = NowMs - (state == AvailabilityUp ? 7_200_000 : 131_000),
        Reason = GetReason(state),
        Availability1H = 1,
        Availability24H = i % 2 == 0 ? 0.9998 : 1,
        Availability7D = 0.9871,
        Availability30D = double.NaN,
        ClockSkewMs = i == 3 ? 1700 : 4,
    };

    private static string GetReason(AvailabilityState state) => state switch
    {
        AvailabilitySuspect => "connection lost: connection reset",
        AvailabilityUnreachable => "no heartbeat for 3.1 s (phi 8.4)",
        AvailabilityDown => "no heartbeat for 20 s",
        AvailabilityLeft => "agent shut down",
        AvailabilityExpectedOff => "maintenance until 20:00: memory upgrade",
        AvailabilityUnknown => "no data: seed offline",
        _ => "",
    };

    private static AvailabilityState GetState(int i) => i switch
    {
        5 => AvailabilityDown,
        7 => AvailabilitySuspect,
        12 => AvailabilityUnreachable,
        15 => AvailabilityJoining,
        17 => AvailabilityLeft,
        18 => AvailabilityExpectedOff,
        19 => AvailabilityUnknown,
        _ => AvailabilityUp,
    };

    private static string GetName(int i) => i switch
    {
        3 => "数据库-03",
        6 => "cafe\u0301-zürich-06",
        9 => "evil\u001b[31m-09\u202Egnp",
        11 => "a-very-long-name-of-a-node.rack7.hall1.example.org",
        _ => $"gpu-a{i:000}.hall1",
    };
}
