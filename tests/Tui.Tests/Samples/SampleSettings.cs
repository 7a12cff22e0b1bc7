namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleSettings
{
    private static readonly long NowMs = SampleFleet.Now.ToUnixTimeMilliseconds();

    /// <summary>Answers the requests of the current view and form as a seed would.</summary>
    public static void Load(AppState state)
    {
        foreach (var request in state.View.GetRequests(state).Concat(state.Form?.GetRequests(state) ?? []).ToList())
        {
            request.OnResponse(Answer(request.Request));
        }
    }

    public static ConfigItem Find(string kind, string name) => List(kind).Single(item => item.Name == name);

    private static object Answer(object request) => request switch
    {
        ListConfig { Kind: "routes" } => new ConfigList
        {
            Items = { List("routes") },
            OnCall =
            {
                new OnCallShift { FromText = "now", Receivers = "critical: ops; warning, info: chat" },
                new OnCallShift { FromText = "Sat 9 Jan 00:00 Europe/Berlin", Receivers = "nobody", IsGap = true },
            },
        },
        MutesQuery => new MuteList
        {
            Total = 2,
            Mutes =
            {
                new MuteListEntry
                {
                    Kind = "maintenance", TargetType = "node", Target = "db-1", Subject = "node db-1", Reason = "new disk",
                    UntilMs = NowMs + 3_600_000,
                },
                new MuteListEntry
                {
                    Kind = "paused", TargetType = "rule", Target = "cpu-busy", Subject = "rule cpu-busy", Reason = "last changed by ann",
                    EndCondition = "when resumed",
                },
            },
        },
        ListRetiredNodes => new RetiredNodeList
        {
            Total = 2,
            Nodes =
            {
                new RetiredNode { NodeId = "id-98", Name = "spot-8", FirstSeenMs = NowMs - 9_000_000, LastSeenMs = NowMs - 4_000_000 },
                new RetiredNode { NodeId = "id-99", Name = "spot-9", FirstSeenMs = NowMs - 9_500_000, LastSeenMs = NowMs - 5_000_000 },
            },
        },
        FleetPull { Members: true } => new FleetFrame
        {
            TimeMs = NowMs,
            Members =
            {
                new ClusterMember { Address = "10.0.0.1:4053", Status = "up", Roles = { "seed" } },
                new ClusterMember
                {
                    Address = SampleFleet.CreateNode(0).Identity.Address, Status = "weaklyup", Roles = { "agent" }, HeartbeatAgeMs = 1000,
                },
                new ClusterMember
                {
                    Address = SampleFleet.CreateNode(12).Identity.Address, Status = "up", Roles = { "agent" }, Unreachable = true,
                },
            },
        },
        SeedListQuery => new SeedList
        {
            Seeds =
            {
                new SeedStatus
                {
                    Name = "a",
                    Address = "10.0.0.1:4053",
                    State = SeedState.Up,
                    Backups = { new BackupInfo { TimeMs = NowMs, File = "/srv/a.backup", Bytes = 4096, Problem = "not enough space" } },
                },
            },
        },
        ListConfig list => new ConfigList { Items = { List(list.Kind) } },
        ReceiverStatusQuery => new ReceiverStatusList
        {
            Items =
            {
                new ReceiverStatus { Name = "chat", Error = "HTTP 404", FailingSinceMs = NowMs - 600_000, Queued = 2, OwedAlerts = 3 },
            },
        },
        MaintenanceQuery => new PlannedMaintenances
        {
            Plans = { new PlannedMaintenance { Name = "updates", When = "first sunday 22:00 to 01:30, Europe/Berlin" } },
        },
        ChecksPull => new ChecksFrame
        {
            Full = true,
            Checks =
            {
                new CheckInfo { Name = "api", Status = new() },
                new CheckInfo { Name = "shop", Status = new() { MaintenanceUntilMs = NowMs + 3_600_000, MaintenanceReason = "move" } },
            },
        },
        _ => new RequestFailed("not part of the sample"),
    };

    private static ConfigItem[] List(string kind) => kind switch
    {
        "receivers" =>
        [
            CreateReceiver("chat", """{"type":"slack","url":"<secret>"}"""),
            CreateReceiver("ops", """{"type":"email","to":["ops@example.org"],"password":"<secret>","enabled":false}"""),
        ],
        "applications" =>
        [
            new ConfigItem(Create("billing", """{"prometheus":"http://localhost:9000/metrics","nodes":["db-1"]}"""))
            {
                ScrapeStatus = new ScrapeStatus { State = "not scraped", Matched = 1, Messages = { "db-1: connection refused" } },
            },
            new ConfigItem(Create("shop", """{"prometheus":"http://localhost:8080/metrics","nodes":["role=web"]}"""))
            {
                ScrapeStatus = new ScrapeStatus { State = "ok", Matched = 12, Scraping = 12 },
            },
        ],
        "routes" =>
        [
            Create("critical", """
                {"order":100,"match":{"severity":"critical","labels":{"dc":["fra","ams"]}},"receivers":["ops"],
                 "escalate":[{"after":"30m","receivers":["chat"]}]}
                """),
            Create("rest", """{"order":101,"receivers":["chat"]}"""),
            Create("unused", """{"order":102,"receivers":[],"enabled":false}"""),
        ],
        "maintenance" =>
        [
            Create("updates", """
                {"nodes":{"name":["web-*"],"labels":{"dc":["fra"]}},"days":["first sunday"],"from":"22:00","to":"01:30",
                 "zone":"Europe/Berlin","reason":"kernels","enabled":false}
                """),
        ],
        "users" => [Create("ann", """{"role":"operator","password-hash":"<secret>","two-factor":"totp","nodes":["web-*"]}""")],
        "walls" => [Create("lobby", """{"board":"fleet","range":"1h"}"""), Create("office", """{"board":"web","range":"6h"}""")],
        "checks" => [Create("legacy", """{"http":"https://legacy.example/","enabled":false}""")],
        _ => [],
    };

    private static ConfigItem CreateReceiver(string name, string body)
    {
        var settings = Client.Configuration.ConfigValueText.ParseBody(body);
        return new ConfigItem(Create(name, body)) { Destination = Client.Configuration.ReceiverDestination.Describe(settings, settings) };
    }

    private static ConfigItem Create(string name, string body) =>
        new() { Name = name, Source = ConfigItemSource.Store, Revision = "5", Body = body, Author = "ann", UpdatedMs = NowMs - 3_600_000 };
}
