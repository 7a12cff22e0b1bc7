using ClusterMonitor.NodeAgent.Collectors.Custom;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsHarness;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class CustomBudgetTests : IDisposable
{
    private readonly CustomMetricsHarness _harness = new();

    private string SocketPath => Path.Combine(_harness.Tree.Root, "socket");

    [Fact]
    public async Task Drops_series_only_from_the_largest_source_and_reports_the_count()
    {
        _harness.Tree.WithFile("metrics/a.prom", FormatSeries("large", 6000)).WithFile("metrics/z.prom", FormatSeries("small", 3));
        using var set = await _harness.LoadAsync();
        Assert.Equal(5000, set.Schema.Count);
        Assert.Equal(3, set.Schema.Descriptors.Count(d => d.Name == "small"));
        Assert.Equal(
            ["a.prom (1005 series dropped: custom metrics are limited to 5000 series and 1 MiB of names and labels; highest cardinality: "
                + "large)"],
            set.Messages);
    }

    [Fact]
    public async Task Dropped_series_are_restored_when_budget_becomes_available()
    {
        _harness.Tree.WithFile("metrics/a.prom", FormatSeries("a", 4000)).WithFile("metrics/b.prom", FormatSeries("b", 4000));
        using var set = await _harness.LoadAsync();
        Assert.Equal(2, set.Messages.Count);
        File.Delete(Path.Combine(_harness.MetricsDirectory, "b.prom"));
        CollectUntil(set, () => set.Messages.Count == 0 && set.Schema.Descriptors.Count(d => d.Name == "a") == 4000);
    }

    [Fact]
    public async Task Files_over_the_directory_budget_are_reported_and_read_when_budget_becomes_available()
    {
        for (var n = 0; n < 9; n++)
        {
            _harness.Tree.WithFile($"metrics/{n}.prom", $"large_{n} 1\n#".PadRight(1 << 20, 'x'));
        }

        _harness.Tree.WithFile("metrics/z.prom", "small 1\n");
        using var set = await _harness.LoadAsync();
        Assert.StartsWith("8.prom (skipped: ", Assert.Single(set.Messages), StringComparison.Ordinal);
        Assert.Equal((1, double.NaN, 1), (CollectValue(set, "large_7"), CollectValue(set, "large_8"), CollectValue(set, "small")));

        File.Delete(Path.Combine(_harness.MetricsDirectory, "0.prom"));
        WaitForValue(set, "large_8", 1);
    }

    [Fact]
    public async Task Background_processes_are_killed_after_a_program_succeeds()
    {
        _harness.WriteProgram("starts.sh", "#!/bin/sh\nsleep 60 >/dev/null 2>&1 &\necho child $!");
        using var set = await _harness.LoadAsync();
        var pid = (int)CollectValue(set, "child");
        Assert.InRange(pid, 2, int.MaxValue);

        // A zombie process has no /proc/PID/exe target, so it counts as terminated.
        Assert.True(SpinWait.SpinUntil(() => new FileInfo($"/proc/{pid}/exe").LinkTarget is null, TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void Total_size_of_parsed_files_stays_within_the_budget()
    {
        var store = new MetricSourceStore();
        for (var file = 0; file < 20; file++)
        {
            store.Set("folder", $"{file}.prom", Parse(FormatSeries($"m{file}", 1000, labelLength: 200)));
            Assert.True(SeriesSize.Sum(store.GetSources("folder").Select(SeriesSize.Measure)).FitsIn(SeriesBudget.Max));
        }

        Assert.All(store.GetSources("folder"), source => Assert.Equal((250, 750), (source.Values.Length, source.DroppedCount)));
    }

    [Fact]
    public async Task Output_of_multiple_programs_with_large_output_is_read_completely()
    {
        for (var n = 0; n < 8; n++)
        {
            _harness.WriteProgram($"{n}.sh", $"#!/bin/sh\nyes '# padding' | head -n 50000\necho last_{n} 1");
        }

        using var set = await _harness.LoadAsync();
        Assert.Empty(set.Messages);
        Assert.Equal(8, CountSeries(set));
    }

    [Fact]
    public void High_cardinality_sender_does_not_displace_files_or_its_own_other_metrics()
    {
        using var set = _harness.CreateSet(SocketPath);
        set.Collect();
        for (var first = 0; first < 6000; first += 2000)
        {
            Send(FormatSeries("request_seconds", 2000, first));
        }

        CollectUntil(set, () => set.Messages.Count > 0 && set.Schema.Count == 5000);
        Send("orders_open 17");
        _harness.Tree.WithFile("metrics/backup.prom", "backup_ok 1\n");
        WaitForValue(set, "backup_ok", 1);
        WaitForValue(set, "orders_open", 17);
        Assert.Matches(
            @$"^socket, uid {UserId} \(1\d\d\d series dropped: .*; highest cardinality: request_seconds\)$", Assert.Single(set.Messages));
    }

    [Fact]
    public void Socket_retains_labels_only_up_to_the_byte_budget()
    {
        var programs = new LinuxProgramRunner("");
        using var socket = MetricSocket.Open(SocketPath, programs, TimeProvider.System)!;
        var labels = string.Concat(Enumerable.Range(0, 15).Select(i => $",l{i}=\"{new string('x', 200)}\""));
        for (var first = 0; first < 1000; first += 10)
        {
            Send(FormatSeries("query", 10, first).Replace("}", labels + "}", StringComparison.Ordinal));
        }

        Send("last 1");
        CustomMetricSource? retained = null;
        Assert.True(SpinWait.SpinUntil(
            () => (retained = socket.GetSourcesIfChanged()?.Single())?.Values.Any(v => v.Metric.Name == "last") ?? false,
            TimeSpan.FromSeconds(30)));
        Assert.InRange(SeriesSize.Measure(retained!).Bytes, 1_000_000, SeriesBudget.Max.Bytes);
        Assert.NotEqual(0, retained!.DroppedCount);
    }

    [Fact]
    public void Senders_share_the_budget_left_by_files_with_a_guaranteed_minimum()
    {
        CustomMetricSource[] senders = [Parse(FormatSeries("flood", 5000)), Parse(FormatSeries("few", 10))];
        Assert.Equal([3500, 1490, 10], SeriesBudget.Enforce([Parse(FormatSeries("file", 3500))], senders).Select(s => s.Values.Length));
        Assert.Equal([4000, 990, 10], SeriesBudget.Enforce([Parse(FormatSeries("file", 5000))], senders).Select(s => s.Values.Length));
    }

    [Fact]
    public async Task Only_programs_and_prom_files_count_toward_the_directory_file_limit()
    {
        for (var n = 0; n < 203; n++)
        {
            _harness.Tree.WithFile($"metrics/a.prom.{n}", "leftover 1\n").WithFile($"many/{n:000}.prom", "");
        }

        _harness.Tree.WithFile("metrics/z.prom", "real 1\n");
        using var set = await _harness.LoadAsync(["/many", "/metrics"]);
        Assert.Equal(1, CollectValue(set, "real"));
        Assert.EndsWith(
            "many (skipped 3 files after 199.prom: the limit is 200 files)", Assert.Single(set.Messages), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_beyond_the_limit_are_summarized_as_a_count()
    {
        for (var n = 0; n < 25; n++)
        {
            _harness.Tree.WithFile($"metrics/{n}.prom", "bad");
        }

        using var set = await _harness.LoadAsync();
        Assert.Equal((21, "own-metrics (errors omitted: 5)"), (set.Messages.Count, set.Messages[^1]));
    }

    public void Dispose() => _harness.Dispose();

    private void Send(string text) =>
        Assert.True(SpinWait.SpinUntil(() => MessageSocket.TrySend(SocketPath, Encoding.UTF8.GetBytes(text)), TimeSpan.FromSeconds(30)));
}
