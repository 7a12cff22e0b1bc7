namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleChanges
{
    public static void Load(AppState state) => state.View.GetRequests(state).Single().OnResponse(Create());

    public static void LoadDiskUsage(AppState state)
    {
        DiskEntry[] entries = [CreateDirectory("/var", 30), CreateDirectory("/srv", 9), CreateDirectory("/home", 1)];
        state.View.GetRequests(state).Single().OnResponse(new NodeDetail());
        state.View.GetRequests(state).Single().OnResponse(new DiskUsage
        {
            Path = "/",
            State = DiskScanStates.Complete,
            AgeMs = 12_000,
            UsedBytes = 48L << 30,
            SizeBytes = 50L << 30,
            Total = CreateDirectory("/", 40),
            Entries = { entries },
            Largest = { CreateDirectory("/var/lib/postgresql", 28), entries[1] },
            Deleted = { new DiskEntry { Path = "/var/log/app.log", Bytes = 8L << 30, Process = "app", Pid = 812 } },
        });

        static DiskEntry CreateDirectory(string path, long gibibytes) =>
            new() { Path = path, Kind = DiskEntryKinds.Directory, Bytes = gibibytes << 30, Files = gibibytes * 1_000 };
    }

    public static NodeChanges Create()
    {
        const string Package = "package postgresql-15 upgraded from 15.7-0+deb12u1 to 15.8-0+deb12u1";
        const string Process = "process pg_dump CPU: 98%, not among the busiest before";
        const string Disk = "disk write sda: 180 MB/s, usually 0 to 4.00 MB/s";
        var nowMs = SampleFleet.Now.ToUnixTimeMilliseconds();
        return new NodeChanges
        {
            Node = "db-1",
            FromMs = nowMs - 600_000,
            ToMs = nowMs,
            BaselineMs = 1_200_000,
            Summary = { Package, Process, Disk },
            Notes = { "Short history: usual ranges are based on only 20m." },
            Events =
            {
                new ChangeEvent { TimeMs = nowMs - 290_000, Kind = ChangeEventKind.Unit, Text = "unit postgresql.service restarted" },
                new ChangeEvent { TimeMs = nowMs - 300_000, Kind = ChangeEventKind.Package, Text = Package },
                Enumerable.Range(1, 19).Select(i =>
                    new ChangeEvent { TimeMs = nowMs - 301_000, Kind = ChangeEventKind.Package, Text = $"package lib{i} upgraded" }),
            },
            Workloads = { new BusyWorkload { Text = Process } },
            Metrics =
            {
                new MetricChange
                {
                    Text = Disk,
                    Value = 180,
                    UsualHigh = 4,
                    Chart = { 0, 4, double.NaN, 2, 90, 180 },
                    OtherNodes = new NodeComparison { Changed = 2, Compared = 50, Total = 9_999 },
                },
            },
        };
    }
}
