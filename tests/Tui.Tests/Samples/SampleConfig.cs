namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleConfig
{
    private const string DiskRule = """
        {"metric":"system.filesystem.utilization","attributes":{"type":["!squashfs","!nfs*"]},"above":"97%","clear":"95%","for":"10s",
         "severity":"critical","text":"{node}: {mountpoint} is {value} full"}
        """;

    public static ConfigItem BuiltInRule =>
        new() { Name = "filesystem-full", Source = ConfigItemSource.Default, Revision = "d1", Body = DiskRule };

    public static ConfigItem ModifiedRule => new()
    {
        Name = "filesystem-full",
        Source = ConfigItemSource.Store,
        Revision = "7",
        Body = """{"above":"80%","for":"1m"}""",
        DefaultBody = DiskRule,
        Author = "ann",
        UpdatedMs = SampleFleet.Now.AddHours(-1).ToUnixTimeMilliseconds(),
    };

    public static ConfigItem FileRule => new()
    {
        Name = "cpu-busy",
        Source = ConfigItemSource.File,
        Revision = "f1",
        Body = """{"metric":"system.cpu.utilization","above":"90%","for":"15m"}""",
        File = "/etc/clustermonitor/rules.conf",
        Line = 12,
    };

    public static ConfigItem Check => new()
    {
        Name = "shop",
        Source = ConfigItemSource.Store,
        Revision = "3",
        Body = """{"http":"https://shop.example/","headers":{"Authorization":"<secret>"},"every":"30s"}""",
    };

    public static void LoadRules(AppState state)
    {
        var disabled = new ConfigItem
        {
            Name = "node-left",
            Source = ConfigItemSource.Store,
            Body = """{"enabled":false}""",
            DefaultBody = """{"state":"left","for":"5m"}""",
        };
        var withoutData = new ConfigItem(FileRule) { RuleStatus = new() { State = "no-data" } };
        var evaluated = new ConfigItem(ModifiedRule) { RuleStatus = new() { State = "ok", Series = 52 } };
        state.View.GetRequests(state).Single().OnResponse(new ConfigList { Items = { withoutData, evaluated, disabled } });
    }
}
