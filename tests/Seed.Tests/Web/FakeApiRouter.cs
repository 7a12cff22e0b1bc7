namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Returns canned responses in which each list has one fully populated item and one item without optional fields.</summary>
internal sealed partial class FakeApiRouter : ReceiveActor
{
    public const long NowMs = 1_766_094_540_123;
    private static readonly NodeStatus EmptyStatus = new()
    {
        Availability1H = double.NaN,
        Availability24H = double.NaN,
        Availability7D = double.NaN,
        Availability30D = double.NaN,
    };

    private static readonly NodeStatus UpStatus = new()
    {
        State = AvailabilityUp,
        SinceMs = NowMs,
        Reason = "reporting",
        MaintenanceUntilMs = NowMs,
        Availability1H = 1,
        Availability24H = 0.99,
    };

    public FakeApiRouter()
    {
        var full = new FleetNode
        {
            NodeId = "n-1",
            Identity = new NodeIdentity
            {
                Name = "web-1",
                Address = "akka.ssl.tcp://clustermonitor@10.0.0.7:40112",
                AgentVersion = "1.4.0",
                Os = "Debian GNU/Linux 12",
                Kernel = "Linux 6.1.0",
                Cores = 8,
                MemoryBytes = 16_768_122_880,
                Incarnation = 0x8c1f0e52a97b3d46,
                BootedMs = NowMs - 1,
                Labels = { ["role"] = "web", ["rack"] = "a5" },
            },
            Status = UpStatus,
            Summary = new NodeSummary
            {
                TimeMs = NowMs + 1,
                Cpu = 0.1f,
                Memory = 0.2f,
                Swap = float.NaN,
                Disk = 0.123456789f,
                Load1 = 163.2f,
                RxBytesPerS = 12,
                TxBytesPerS = 13.00049,
                ReadBytesPerS = 14.25,
                WriteBytesPerS = 1e9,
            },
        };
        var minimal = new FleetNode { NodeId = "n-2 \"a\\b\"", Status = EmptyStatus };
        var status = new StatusSummary
        {
            Severity = Severity.Critical,
            Text = "check shop is down",
            Detail = "1 critical",
            ProblemCount = 1,
            Problems =
            {
                new StatusProblem
                {
                    Kind = ProblemKind.Check,
                    Severity = Severity.Critical,
                    Cause = "down",
                    Names = { "shop" },
                    Count = 1,
                    SinceMs = NowMs,
                    Text = "connection refused (from oslo)",
                    AlertId = "a17",
                },
            },
            Urgency = { new UrgencyGroup { NodeIds = { full.NodeId } } },
            Warnings =
            {
                new NotificationWarning
                {
                    Kind = NotificationWarningKind.ReceiversPaused,
                    Text = "nobody will be notified: receiver oncall is paused",
                },
            },
        };
        ReplyTo<FleetPull>(new FleetFrame
        {
            Status = status,
            SeedIncarnation = 1,
            Version = 1,
            Full = true,
            TimeMs = NowMs,
            Seed = new SeedInfo { Name = "seed-1", Address = "akka.ssl.tcp://clustermonitor@10.0.0.1:4053", Version = "1.4.1" },
            Nodes = { full, minimal },
            Members = { new ClusterMember { Address = "10.0.0.7:1", Status = "up", Roles = { "agent" }, HeartbeatAgeMs = 100 } },
        });
        ReplyTo<FleetAtQuery>(new FleetAt { TimeMs = NowMs, Nodes = { full }, Status = status, Seed = new SeedInfo { Name = "seed-1" } });
        Receive<NodeQuery>(query => query.Node == "nonsense", _ => Sender.Tell("nonsense"));
        Receive<NodeQuery>(query => query.Node == "web-9", _ => Sender.Tell(
            new QueryRefused
            {
                Reason = QueryRefusal.UnknownNode,
                Text = "node \"web-9\" not found",
                Hint = "run `clustermonitor node list` to list nodes",
            }));
        ReplyTo<NodeQuery>(new NodeDetail
        {
            TimeMs = NowMs,
            Node = full,
            FirstSeenMs = NowMs - 2,
            Metrics =
            {
                new MetricDescriptorProto
                {
                    Name = "system.cpu.utilization",
                    Unit = "1",
                    Attributes = { new MetricAttribute { Key = "cpu", Value = "0" } },
                },
                new MetricDescriptorProto { Name = "load" },
            },
            Current = { 0.5, double.NaN },
            Processes = { new ProcessEntry { Pid = 1, Name = "init", CpuPermyriad = 12, ResidentBytes = 4_096 } },
            Outages = { new OutageSpan { FromMs = NowMs - 3, ToMs = NowMs, Reason = "no heartbeat" } },
        });
        Receive<HistoryQuery>(
            query => query.Node == "echo",
            query => Sender.Tell(new HistoryResponse { Series = { query.Selectors.Select(s => new HistorySeries { Selector = s }) } }));
        ReplyTo<HistoryQuery>(new HistoryResponse
        {
            Node = "web-1",
            StepMs = 1_500,
            Series =
            {
                new HistorySeries
                {
                    Selector = new MetricSelector { Metric = "system.cpu.utilization", Attributes = { ["cpu"] = "0" } },
                    Unit = "1", TimeMs = { NowMs, NowMs + 1_500 }, Avg = { 163.2, 2 }, Min = { 1.5 }, Max = { 1e21 }, Spread = { 0 },
                },
            },
        });
        ReplyTo<PromQLRequest>(new PromQLResult());
        ReplyTo<ImportConfig>(new ImportReport { Entries = { new ImportedEntry { Kind = "boards", Name = "web", Reason = "no panels" } } });
        var board = new BoardInfo { Name = "web-1", Title = "Web", PanelCount = 1, Revision = "3" };
        var line = new PanelSeries { Name = "web-1", Node = "web-1", Text = "50%", Values = { double.NaN, 0.5 } };
        ReplyTo<BoardQuery>(new BoardFrame
        {
            Boards = { board },
            Explorer = new()
            {
                Charts = { new ExplorerChart { Metric = "cpu", Query = "system_cpu_utilization_ratio", Unit = "percent" } },
                Completions = { new ExplorerCompletion { Text = "cpu", Description = "Busy CPU time (percent)" } },
                Csv = "time (UTC)\r\n",
            },
            Board = board,
            StartMs = 1_766_094_525_000,
            StepMs = 15_000,
            RefreshMs = 5_000,
            Variables = { new BoardVariable { Name = "node", Multiple = true, Options = { "web-1" } } },
            Panels = { new BoardPanel { Type = "line", Title = "CPU", Width = 12, Unit = "1", Data = new() { Series = { line } } } },
        });
        ReplyTo<TopQuery>(new TopResponse
        {
            FromMs = NowMs - 4,
            ToMs = NowMs,
            StepMs = 60_000,
            Unit = "1",
            Nodes = 48,
            NodesWithout = 2,
            NodesFailed = 1,
            Entries =
            {
                new TopEntry { Node = "web-1", NodeId = "n-1", Mean = 163.2, Min = 1, Max = 200, Last = 7, MaxMs = NowMs },
                new TopEntry { Node = "db-1", Last = double.NaN },
            },
        });
        ReplyTo<ReplayQuery>(new ReplayResponse
        {
            FromMs = NowMs - 4,
            ToMs = NowMs,
            Nodes = 2,
            NodesFired = 1,
            SeriesTotal = 2,
            Total = 2,
            Series =
            {
                new ReplayedSeries
                {
                    Node = "web-1", Instance = "mountpoint=/", Unit = "1", Threshold = 0.95, ClearThreshold = 0.92, HasOverride = true,
                    Selectors = { new MetricSelector { Metric = "system.filesystem.utilization", Attributes = { ["mountpoint"] = "/" } } },
                    Total = 2,
                    Firings = { new ReplayedFiring { FromMs = NowMs - 3, ToMs = NowMs - 2 }, new ReplayedFiring { FromMs = NowMs } },
                },
                new ReplayedSeries { Node = "db-1", Threshold = double.NaN, ClearThreshold = double.NaN },
            },
        });
        var orders =
            new ComponentHistory { SinceMs = NowMs, Periods = { new ComponentPeriod { State = ComponentState.Down, FromMs = NowMs } } };
        ReplyTo<ComponentsQuery>(new ComponentHistories { Components = { orders } });
        var down = new StateChanged { TimeMs = NowMs, NodeId = "n-1", Name = "web-1", To = AvailabilityDown, Reason = "no heartbeat" };
        ReplyTo<EventsQuery>(new EventsResponse
        {
            Transitions = { down },
            Checks = { new StateChanged(down) { NodeId = "service:shop", Name = "shop", From = AvailabilityUp } },
            Corrections =
            {
                new CorrectionEvent
                {
                    Name = "web-1",
                    Correction = new() { TimeMs = NowMs, FromMs = NowMs - 1, ToMs = NowMs, State = AvailabilityDown, Reason = "shut down" },
                },
            },
            Refusals = { new AdmissionRejected { TimeMs = NowMs, Name = "web-1", ClaimedBy = "10.0.0.9" } },
            Maintenance = { new MaintenanceSet { NodeId = "n-1", FromMs = NowMs, ToMs = NowMs + 1, User = "ann" } },
        });
        var annotation = new Attribution { User = "ann", TimeMs = NowMs, Reason = "the disk is being replaced" };
        var firing = new AlertInfo
        {
            Id = "a17",
            State = AlertState.Firing,
            Severity = Severity.Critical,
            Rule = "disk-full",
            Node = "db-2",
            NodeId = "n-77aa",
            Text = "/var is 97% full",
            Metric = "system.filesystem.utilization",
            Value = 0.97,
            Unit = "1",
            SinceMs = NowMs - 2,
            FiredMs = NowMs - 1,
            ResolvedMs = NowMs,
            Ended = "cleared",
            MutedUntilMs = NowMs + 1,
            MuteId = "s3",
            Held = true,
            Cause = "a16",
            GroupId = "i12",
            Flapping = true,
            Acknowledged = annotation,
            Notified = { "oncall" },
            DelayReasons = { "muted by ann (s2)" },
            RecoveryDeliveries = { new AlertDelivery { Receiver = "oncall", State = DeliveryState.Waiting, IsRecovery = true } },
            Deliveries =
            {
                new AlertDelivery { Receiver = "oncall", State = DeliveryState.Delivered },
                new AlertDelivery
                {
                    Receiver = "ops",
                    Recipients = { "bob@example.org" },
                    State = DeliveryState.Retrying,
                    TimeMs = NowMs,
                    Error = "HTTP 500",
                },
            },
            Labels = { ["role"] = "db" },
            Attributes = { ["mountpoint"] = "/var" },
        };
        var restart = new ActionRecord
        {
            Id = 7,
            Attribution = annotation,
            Node = "web-1",
            Verb = "restart",
            Target = "nginx.service",
            Alert = "a17",
            EndedMs = NowMs,
            Outcome = "active (running)",
        };
        firing.Actions.Add(restart);
        ReplyTo<AlertsQuery>(new AlertsResponse
        {
            Alerts = { firing },
            OperatorEvents =
            {
                new OperatorEvent { Attribution = annotation, Description = "acknowledged a17" },
                new OperatorEvent { Attribution = annotation, Description = ActionText.Format(restart), Action = restart },
            },
        });
        var mute = new MuteInfo { Id = "s3", Rule = "disk-*", Node = "db-*", AlertId = "a17", UntilMs = NowMs, Set = annotation };
        mute.Labels.Add("role", "db");
        ReplyTo<AlertsPull>(new AlertsFrame
        {
            TimeMs = NowMs,
            Counts = new AlertCounts { Critical = 2, Warning = 1, Acknowledged = 4 },
            Alerts = { firing, new AlertInfo { State = AlertState.Pending, Value = double.NaN } },
            Mutes = { mute, new MuteInfo { Id = "s4", UntilMs = NowMs } },
            ReceiverErrors = { new ReceiverError { Receiver = "oncall", Error = "connection refused" } },
            RulesProblem = "rules.conf:1:1: expected a key",
        });
        var checkResult = new CheckResult
        {
            TimeMs = NowMs,
            Status = 200,
            Reason = "slow",
            CertificateUntilMs = NowMs + 1,
            Phases = new CheckPhases { DnsUs = 1, ConnectUs = 20, TlsUs = 300, FirstByteUs = 4_000, TotalUs = 51_234 },
        };
        ReplyTo<DiskUsageQuery>(DiskUsage.Parser.ParseJson("""
            {
              "node": "web-1", "path": "/srv", "state": "complete", "ageMs": 4000, "total": { "path": "/srv", "bytes": 4096, "files": 2 },
              "entries": [{ "path": "/srv/app.log", "kind": "file", "bytes": 4096, "files": 1 }, { "path": "/srv/nas", "kind": "mount" }],
              "deleted": [{ "path": "/srv/old.log", "kind": "deleted", "bytes": 8192, "files": 1, "process": "app", "pid": 42 }]
            }
            """));
        ReplyTo<NodeEventsQuery>(NodeEventList.Parser.ParseJson("""
            { "events": [{
              "event": { "timeMs": 1766094300000, "kind": 10, "subject": "deploy v2", "text": "mark by ci: deploy v2" },
              "nodes": ["web-1"], "nodeCount": 1 }] }
            """));
        ReplyTo<ChangesQuery>(NodeChanges.Parser.ParseJson("""
            {
              "node": "web-1", "fromMs": 1766094000000, "toMs": 1766094600000, "baselineMs": 600000,
              "summary": ["job backup failed with exit code 1"], "notes": ["Short history: usual ranges are based on only 10m."],
              "events": [{ "timeMs": 1766094300000, "kind": 9, "subject": "backup", "text": "job backup failed with exit code 1" }],
              "workloads": [{ "kind": "process", "name": "gzip", "text": "process gzip CPU: 98%, usually up to 5%" }],
              "metrics": [{
                "selector": { "metric": "system.cpu.utilization", "attributes": { "state": "user" } }, "unit": "1",
                "text": "CPU user: 90%, usually 0 to 10%", "value": 0.9, "usualHigh": 0.1, "score": 7.3, "chartFromMs": 1766094420000,
                "chartStepMs": 60000, "chart": [0.1, "NaN", 0.9], "otherNodes": { "changed": 1, "compared": 50, "total": 80 }
              }]
            }
            """));
        Receive<WorkloadsQuery>(query => query.Kind == WorkloadKind.WorkloadApplications, _ => Sender.Tell(CreateApplications()));
        Receive<WorkloadsQuery>(query => query.Kind == WorkloadKind.WorkloadKubernetes, _ => Sender.Tell(WorkloadList.Parser.ParseJson("""
            { "timeMs": 1766094540123, "total": 1, "namespaces": ["shop"], "workloads": [{
              "node": "web-1", "name": "cart", "state": "unavailable", "hasProblem": true, "output": "ImagePullBackOff",
              "kubernetes": { "application": "cluster", "namespace": "shop", "kind": "Deployment", "desired": 2 } }] }
            """)));
        ReplyTo<FleetProcessesQuery>(FleetProcessList.Parser.ParseJson("""
            { "timeMs": 1766094540123, "total": 2, "nodeCount": 1, "users": ["ann"],
              "warnings": [{ "message": "not reporting", "nodes": ["web-2"], "nodeCount": 1 }],
              "processes": [{ "node": "web-1", "process": {
                "pid": 264, "parent": 1, "user": "ann", "isPerson": true, "name": "python3 train.py", "cpuPermyriad": 9000,
                "residentBytes": 4096, "threads": 2, "startedMs": 1766094540000 } }] }
            """));
        ReplyTo<WorkloadsQuery>(new WorkloadList
        {
            TimeMs = NowMs,
            Total = 3,
            Silent = 1,
            Workloads =
            {
                new WorkloadLine
                {
                    Node = "web-1",
                    Engine = "docker",
                    Name = "shop-app-1",
                    Id = "51ad601a8098",
                    Image = "shop:1.4",
                    State = "running",
                    Health = "healthy",
                    StartedMs = NowMs,
                    CpuPermyriad = 12_500,
                    MemoryBytes = 7_000,
                    MemoryLimitBytes = 9_000,
                    ReadBytesPerS = 5,
                    WriteBytesPerS = 6,
                    RxBytesPerS = 7,
                    TxBytesPerS = 8,
                    ThrottledPermyriad = 100,
                },
                new WorkloadLine
                {
                    Node = "web-1",
                    Engine = "lxc",
                    Name = "old",
                    State = "ended",
                    MemoryBytes = -1,
                    MemoryLimitBytes = -1,
                    ReadBytesPerS = -1,
                    WriteBytesPerS = -1,
                },
            },
        });
        AnswerActions();
        var leader = new SeedStatus
        {
            Name = "a",
            Address = "10.0.0.1:4053",
            Version = "0.2.0",
            IsLeader = true,
            State = SeedState.Up,
            NodeCount = 12,
            SettingsCurrent = true,
            Backups = { new BackupInfo { Kind = "seed", TimeMs = NowMs, File = "/var/backups/a.backup", Bytes = 4096 } },
        };
        ReplyTo<SeedListQuery>(new SeedList { Seeds = { leader, new SeedStatus { Name = "b", Address = "10.0.0.2:4053" } } });
        var goodLocation = new LocationStatus { Node = "oslo", Result = LocationResult.Passed, SinceMs = NowMs - 1, Last = checkResult };
        ReplyTo<ChecksPull>(new ChecksFrame
        {
            TimeMs = NowMs,
            Problem = "checks.conf:1:1: expected a key",
            Checks =
            {
                new CheckInfo
                {
                    Name = "shop", Kind = CheckKind.Http, Target = "https://shop.example/", HostNode = "web-1", Status = UpStatus,
                    Locations = { goodLocation, new LocationStatus { Node = "paris" } },
                },
                new CheckInfo { Name = "mail", Status = EmptyStatus },
            },
        });
        ReplyTo<PushUrlQuery>(new PushUrl { Url = "https://monitor.example/api/push/token" });
        ReplyTo<TestCheckDraft>(new CheckTestResult { Locations = { new LocationStatus { Node = "oslo", Last = checkResult } } });
        ReplyTo<MutesQuery>(
            new MuteList { Total = 1, Mutes = { new MuteListEntry { Kind = "maintenance", Reason = "upgrade", UntilMs = 1 } } });
        ReplyTo<TestCheck>(
            new CheckTestResult { Locations = { new LocationStatus { Node = "oslo", Last = checkResult }, new LocationStatus() } });
        var outage = new CheckPeriod { State = AvailabilityState.AvailabilityDown, FromMs = NowMs - 1, ToMs = NowMs, Reason = "timed out" };
        var timeline = new CheckTimeline { Check = "shop", Periods = { outage }, DownMs = 1, OutageCount = 1 };
        timeline.Outages.Add(new OutageSpan { FromMs = outage.FromMs, ToMs = outage.ToMs, Reason = outage.Reason });
        ReplyTo<CheckTimelinesQuery>(new CheckTimelines { Checks = { timeline } });
        ReplyTo<MaintenanceQuery>(new PlannedMaintenances
        {
            Plans =
            {
                new PlannedMaintenance
                {
                    Name = "updates",
                    Nodes = "web-*",
                    When = "first sunday 02:00 to 04:00, Europe/Berlin",
                    Reason = "kernel upgrade",
                    FromMs = NowMs - 1,
                    ToMs = NowMs,
                },
            },
        });
        var stored = new ConfigItem
        {
            Name = "shop",
            Body = """{"http":"https://shop.example/"}""",
            Source = ConfigItemSource.Store,
            Revision = "1766094540123",
            Author = "ann",
            UpdatedMs = NowMs,
        };
        var inFile = new ConfigItem
        {
            Name = "mail",
            Body = """{"tcp":"mail.example:25"}""",
            Source = ConfigItemSource.File,
            Revision = "5f2b8c1d9e0a4b76",
            File = "/etc/clustermonitor/checks.conf",
            Line = 3,
        };
        ReplyTo<ListConfigKinds>(new ConfigKindList { Kinds = { new ConfigKindInfo { Name = "checks", Writable = true } } });
        var shift = new OnCallShift { FromMs = NowMs, FromText = "now", Receivers = "ops" };
        ReplyTo<ListConfig>(new ConfigList { Items = { inFile, stored }, OnCall = { shift } });
        ReplyTo<GetConfig>(stored);
        ReplyTo<PutConfig>(new ConfigResult { Item = stored });
        ReplyTo<DeleteConfig>(new ConfigResult());
        var key = new ConfigKeyChange { Key = "every", Before = "\"10s\"", After = "\"30s\"" };
        var change = new AppliedChange { Kind = "checks", Name = "shop", Type = AppliedChangeType.Changed, Keys = { key } };
        ReplyTo<ApplyConfig>(new ConfigApplyResult { Changes = { change }, UnchangedCount = 1 });
        ReplyTo<ListReceiverTypes>(
            new ReceiverTypeList { Items = { Client.Configuration.EntryTypes.ListReceivers().Items.Single(t => t.Name == "webhook") } });
        ReplyTo<ReceiverStatusQuery>(new ReceiverStatusList
        {
            Items =
            {
                new ReceiverStatus { Name = "chat", OwedAlerts = 0 },
                new ReceiverStatus
                {
                    Name = "ops",
                    LastDeliveryMs = NowMs - 1,
                    Error = "HTTP 500",
                    FailingSinceMs = NowMs,
                    Queued = 2,
                    OwedAlerts = 3,
                    FailingRecipients = { "bob@example.org" },
                    OnlyQueues = true,
                },
            },
        });
        var fleetToken = new JoinTokenInfo { Id = "0a1b2c3d", Role = "agent", State = "active", NamePattern = "web-*", Fleet = true };
        ReplyTo<ListJoinTokens>(new JoinTokenList { Items = { fleetToken } });
        ReplyTo<RevokeJoinToken>(new CommandSucceeded { Text = "revoked token 0a1b2c3d" });
        ReplyTo<CreateJoinToken>(new CommandSucceeded
        {
            Text = "clustermonitor agent join 10.0.0.1:4053 --token cm1.example",
            Join = new JoinDetails { Program = "NodeAgent", Seed = "10.0.0.1:4053", Token = "cm1.example" },
        });
        ReceiveAny(_ => Sender.Tell(new CommandSucceeded { Text = "done" }));
    }

    private static WorkloadList CreateApplications()
    {
        var info = new ApplicationInfo
        {
            Type = "rabbitmq",
            Address = "http://127.0.0.1:15692",
            Version = "3.10.8",
            Container = "queue",
            Discovered = true,
            SinceMs = NowMs,
            Message = "the Prometheus plugin is not enabled",
            Setup = "rabbitmq-plugins enable rabbitmq_prometheus",
        };
        var ready = new KeyFigure { Title = "Ready", Text = "12", Level = "warning" };
        return new WorkloadList
        {
            TimeMs = NowMs,
            Total = 2,
            Workloads =
            {
                new WorkloadLine { Node = "web-1", Name = "queue", State = "needs setup", Application = info, Figures = { ready } },
                new WorkloadLine { Node = "web-1", Name = "redis", State = "pending", Application = new() { Type = "redis" } },
            },
        };
    }

    private void ReplyTo<TRequest>(object response) => Receive<TRequest>(_ => Sender.Tell(response));
}
