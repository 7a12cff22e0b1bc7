using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleViews
{
    /// <summary>Sends text as key presses. A line feed is sent as the Enter key.</summary>
    public static void Type(AppState state, string text)
    {
        foreach (var rune in text.EnumerateRunes())
        {
            InputDispatcher.OnKey(state, rune.Value == '\n' ? Key.Enter : Key.FromRune(rune));
        }
    }

    public static void LoadProcesses(AppState state)
    {
        var list = new ProcessList { TimeMs = SampleFleet.Now.ToUnixTimeMilliseconds(), Total = 12 };
        for (var i = 0; i < 12; i++)
        {
            list.Processes.Add(new ProcessLine
            {
                Pid = i == 0 ? 1 : 700 + (i * 37),
                Parent = i == 0 ? 0 : i % 4 == 1 ? 1 : 700 + ((i - 1) * 37),
                User = i % 3 == 0 ? "root" : "postgres",
                Name = i == 0 ? "systemd" : i % 3 == 0 ? "python3 backup.py" : "postgres",
                CpuPermyriad = i == 0 ? 0 : 11_000 / i,
                ResidentBytes = 900_000_000 / (i + 1),
                Threads = 1 + i,
                ReadBytesPerS = i == 3 ? -1 : i * 90_000,
                WriteBytesPerS = i % 5 == 0 ? 0 : 4_000_000 / i,
                StartedMs = SampleFleet.Now.ToUnixTimeMilliseconds() - (i * 3_700_000L),
                State = "S",
            });
        }

        state.View.GetRequests(state).Single(q => q.Request is ProcessesQuery).OnResponse(list);
    }

    public static void LoadContainers(AppState state)
    {
        var now = SampleFleet.Now.ToUnixTimeMilliseconds();
        var list = new WorkloadList { TimeMs = now, Total = 6, Silent = 1 };
        foreach (var (i, name) in new[] { "web", "shop-db-1", "shop/cart", "worker", "backup", "old" }.Index())
        {
            list.Workloads.Add(new WorkloadLine
            {
                Node = state.Fleet.Rows.ElementAt(i % 3).Name,
                Engine = "docker",
                Name = name,
                Id = $"{i}f0e1d2c3b4a",
                Image = $"registry.example/{name}:1.{i}",
                State = i == 5 ? "exited (137)" : i == 3 ? "restarting" : "running",
                Health = i == 1 ? "unhealthy" : i == 0 ? "healthy" : "",
                StartedMs = i == 5 ? 0 : now - (i * 7_000_000L) - 5_000,
                CpuPermyriad = i == 5 ? 0 : 16_000 / (i + 1),
                MemoryBytes = i == 5 ? -1 : 700_000_000 / (i + 1),
                MemoryLimitBytes = i < 2 ? 750_000_000 : -1,
                ReadBytesPerS = i == 5 ? -1 : i * 90_000,
                WriteBytesPerS = i == 5 ? -1 : 4_000_000 / (i + 1),
            });
            if (i < 3)
            {
                list.Workloads[^1].RxBytesPerS = i * 48_000;
                list.Workloads[^1].TxBytesPerS = 12_500_000 / (i + 1);
            }
        }

        state.View.GetRequests(state).Single(q => q.Request is WorkloadsQuery).OnResponse(list);
    }

    public static void LoadApplications(AppState state)
    {
        var node = state.Fleet.Rows.First().Name;
        var locked = CreateApplication("sessions", "login refused", ApplicationState.ApplicationLoginRefused);
        locked.HasProblem = true;
        locked.Application.Message = "the server requires a password; add it to agent.conf";
        locked.Application.Setup = "monitor.agent.applications.sessions {\n  password = \"PASSWORD\"\n}";
        state.View.GetRequests(state).Single(q => q.Request is WorkloadsQuery).OnResponse(new WorkloadList
        {
            Total = 2,
            Workloads = { CreateApplication("cache", "ok", ApplicationState.ApplicationOk), locked },
        });
        DashboardRenderer.Draw(new Screen(160, 45), state);
        state.View.GetRequests(state).Single(q => q.Request is BoardQuery).OnResponse(SampleBoard.CreateFrame());

        WorkloadLine CreateApplication(string name, string text, ApplicationState status) => new()
        {
            Node = node,
            Name = name,
            State = text,
            Board = "redis",
            Figures =
            {
                new KeyFigure { Title = "Commands", Text = "812/s" },
                new KeyFigure { Title = "Clients", Text = "9", Level = "warning" },
            },
            Application = new ApplicationInfo { Type = "redis", Version = "7.0.15", Address = "127.0.0.1:6379", State = status },
        };
    }

    public static void LoadLogs(AppState state) => state.View.GetRequests(state).Single().OnResponse(new LogResults
    {
        SearchedNodes = 2,
        Lines =
        {
            Enumerable.Range(0, 12).Select(i => new LogLine
            {
                TimeUs = (SampleFleet.Now.ToUnixTimeMilliseconds() - 60_000 + (i * 1000)) * 1000,
                Node = $"web-{i % 2}",
                Source = "nginx.service",
                Text = i % 3 == 0 ? "connect() failed (111: Connection refused) while connecting to upstream" : "Refused a request",
            }),
        },
        Warnings =
        {
            new LogWarning { Kind = "refused", Message = "log access is not enabled", Nodes = { "db-1", "db-2", "db-3" } },
            new LogWarning { Kind = "offline", Message = "the node is not connected", Nodes = { "web-9" } },
        },
    });

    public static void LoadKubernetes(AppState state)
    {
        state.View.GetRequests(state).Single(q => q.Request is WorkloadsQuery).OnResponse(new WorkloadList
        {
            Total = 3,
            Workloads =
            {
                CreateDeployment("checkout", 0, "ImagePullBackOff: cannot pull registry.example/checkout:2"),
                CreateDeployment("cart", 3, ""),
                CreateDeployment("catalog", 3, ""),
            },
        });

        WorkloadLine CreateDeployment(string name, int available, string reason) => new()
        {
            Node = state.Fleet.Rows.First().Name,
            Name = name,
            State = available > 0 ? "available" : "unavailable",
            HasProblem = available == 0,
            Output = reason,
            Kubernetes = new() { Application = "cluster", Namespace = "shop", Kind = "Deployment", Desired = 3, Available = available },
        };
    }

    public static void LoadJobs(AppState state)
    {
        var now = SampleFleet.Now.ToUnixTimeMilliseconds();
        state.View.GetRequests(state).Single(q => q.Request is WorkloadsQuery).OnResponse(new WorkloadList
        {
            TimeMs = now,
            Total = 3,
            Workloads =
            {
                CreateJob("backup", "failed (3)", 6, "rsync: no space left on device"),
                CreateJob("logrotate", "good", 14, ""),
                CreateJob("reports", "late", 80, ""),
            },
        });

        WorkloadLine CreateJob(string name, string status, int hours, string output) => new()
        {
            Node = state.Fleet.Rows.First().Name,
            Name = name,
            State = status,
            HasProblem = status != "good",
            StartedMs = now - (hours * 3_600_000L),
            DurationMs = hours * 60_000,
            NextMs = now + (hours * 900_000L),
            Output = output,
        };
    }

    /// <summary>Loads three checks, of which one is down and one fails from a single location.</summary>
    public static void LoadChecks(AppState state)
    {
        var frame = new ChecksFrame { SeedIncarnation = 77, Version = 1, Full = true, TimeMs = SampleFleet.Now.ToUnixTimeMilliseconds() };
        frame.Checks.Add(CreateCheck("mail", CheckKind.Tcp, "mail.example:25", "OK from 3 locations", LocationResult.Passed));
        frame.Checks.Add(CreateCheck(
            "shop",
            CheckKind.Http,
            "https://shop.example/",
            "unreachable from tokyo: connect timed out after 5s; OK from 2 others",
            LocationResult.Failed));
        var down = CreateCheck(
            "database", CheckKind.Tcp, "db.example:5432", "connection refused (from oslo, paris, tokyo)", LocationResult.Failed);
        (down.Status.State, down.HostNode) = (AvailabilityDown, "gpu-a001.hall1");
        foreach (var location in down.Locations)
        {
            (location.Result, location.Last.Reason) = (LocationResult.Failed, "connection refused");
        }

        frame.Checks.Add(down);
        state.View.GetRequests(state).Single(q => q.Request is ChecksPull).OnResponse(frame);

        // Load the outage and the per-location latency history of the check that is down.
        var outage = new OutageSpan { FromMs = frame.TimeMs - 45_000, ToMs = frame.TimeMs, Reason = down.Status.Reason };
        var history = new ChecksFrame { Checks = { new CheckInfo { Name = down.Name, Outages = { outage } } } };
        foreach (var (i, request) in state.View.GetRequests(state).Where(q => q.Request is not ListConfig).Skip(1).Index().ToList())
        {
            var series = SampleFleet.CreateSeries(8 + i, state.Node.Range);
            for (var index = 0; index < series.Avg.Count; index++)
            {
                series.Avg[index] *= i / 4.0;
            }

            request.OnResponse(request.Request is ChecksPull ? history : new HistoryResponse { Series = { series } });
        }
    }

    /// <summary>Loads mesh results that include an unreachable peer and an agent with checks disabled.</summary>
    public static void LoadMesh(AppState state)
    {
        var now = SampleFleet.Now.ToUnixTimeMilliseconds();
        var frame = new MeshFrame { TimeMs = now };
        frame.Pairs.Add(new MeshPair
        {
            From = "oslo",
            To = "tokyo",
            BeforeUs = 251_000,
            SinceMs = now - 95_000,
            Reason = "no reply to 3 pings",
        });
        frame.Pairs.Add(new MeshPair
        {
            From = "paris",
            To = "tokyo",
            RoundTripUs = 238_400,
            BeforeUs = 102_000,
            SinceMs = now - 7_260_000,
        });
        frame.Pairs.Add(new MeshPair { From = "tokyo", To = "seed-1", IsSeed = true, RoundTripUs = 221_700, SinceMs = now - 86_400_000 });
        frame.Pairs.Add(new MeshPair { From = "oslo", To = "paris", RoundTripUs = 31_200, SinceMs = now - 86_400_000 });
        frame.Pairs.Add(
            new MeshPair { From = "tokyo", To = "paris", Reason = "checks are disabled on this node (monitor.agent.checks is off)" });
        state.View.GetRequests(state).Single().OnResponse(frame);
    }

    private static CheckInfo CreateCheck(string name, CheckKind kind, string target, string reason, LocationResult tokyoResult)
    {
        var now = SampleFleet.Now.ToUnixTimeMilliseconds();
        var check = new CheckInfo { Name = name, Kind = kind, Target = target, IntervalMs = 10_000 };
        check.Status = new NodeStatus
        {
            State = AvailabilityUp,
            SinceMs = now - 7_260_000,
            Reason = reason,
            Availability24H = 0.9987,
        };
        foreach (var (i, location) in new[] { "oslo", "paris", "tokyo" }.Index())
        {
            check.Locations.Add(new LocationStatus
            {
                Node = location,
                Result = i == 2 ? tokyoResult : LocationResult.Passed,
                SinceMs = now - 600_000,
                Last = new CheckResult
                {
                    Reason = i == 2 && tokyoResult == LocationResult.Failed ? "connect timed out after 5s" : "",
                    Phases = new CheckPhases
                    {
                        DnsUs = 1_200 + i,
                        ConnectUs = 11_800 * (i + 1),
                        TlsUs = kind == CheckKind.Http ? 24_100 : 0,
                        FirstByteUs = kind == CheckKind.Http ? 40_600 : 0,
                        TotalUs = 78_300 * (i + 1),
                    },
                },
            });
        }

        return check;
    }
}
