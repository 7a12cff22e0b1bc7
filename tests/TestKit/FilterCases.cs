namespace ClusterMonitor.TestKit;

/// <summary>Node filter test cases shared by the dashboard and the web UI, which use the same filter syntax.</summary>
public static class FilterCases
{
    /// <summary>Filter expressions and the number of sample nodes that each is expected to match.</summary>
    public static TheoryData<string, int> All => new()
    {
        { "gpu-a00", 7 },
        { "GPU-A00", 7 },
        { "GPU-a00*", 7 },
        { "pu-a00?", 0 },
        { "state:down", 1 },
        { "state:un", 2 },
        { "!state:up", 7 },
        { "rack=a1 role=db", 5 },
        { "rack=a*", 26 },
        { "rack=b", 0 },
        { "version:0.1", 26 },
        { "version:0.1.*", 26 },
        { "version:0.10", 0 },
        { "!version:0.1.0", 0 },
        { "cpu>2000", 0 },
        { "cpu>-1", 20 },
        { "mem<101%", 20 },
        { "rx<1000GB", 20 },
        { "tx>1000GB", 0 },
        { "!cpu>-1", 6 },
        { "updates>-1", 0 },
        { "reboot:yes", 0 },
        { "reboot:no", 0 },
        { "!reboot:yes", 26 },
        { "cores>0", 26 },
        { "ram>1GiB", 26 },
        { "ram>16", 0 },
        { "os:windows", 0 },
        { "kernel:2", 0 },
        { "数据", 1 },
        { "10.0.1.3:", 1 },
        { "   ", 26 },
        { "!", 0 },
        { "=", 0 },
        { "\u001b", 1 },
    };
}
