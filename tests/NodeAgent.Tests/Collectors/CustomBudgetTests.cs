using ClusterMonitor.NodeAgent.Collectors.Own;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsRig;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class CustomBudgetTests : IDisposable
{
    private readonly CustomMetricsRig _rig = new();

    private string SocketPath => Path.Combine(_rig.Tree.Root, "socket");

    [Fact]
    public async Task Only_the_largest_source_loses_series_and_they_are_counted()
    {
        _rig.Tree.With("metrics/a.prom", Series("large", 6000)).With("metrics/z.prom", Series("small", 3));
        using var set = await _rig.LoadAsync();
        Assert.Equal(5000, set.Schema.Count);
        Assert.Equal(3, set.Schema.Descriptors.Count(d => d.Name == "small"));
        Assert.Equal(
            ["a.prom (1005 series dropped: custom metrics share 5000 series and 1 MiB of names and labels; large has the most)"],
            set.Failed);
    }

    [Fact]
    public async Task A_trimmed_file_gets_its_series_back_when_there_is_room()
    {
        _rig.Tree.With("metrics/a.prom", Series("a", 4000)).With("metrics/b.prom", Series("b", 4000));
        using var set = await _rig.LoadAsync();
        Assert.Equal(2, set.Failed.Count);
        File.Delete(Path.Combine(_rig.Folder, "b.prom"));
        Until(set, () => set.Failed.Count == 0 && set.Schema.Descriptors.Count(d => d.Name == "a") == 4000);
    }

    [Fact]
    public async Task Large_files_past_the_folders_budget_are_named_and_read_when_there_is_room()
    {
        for (var n = 0; n < 9; n++)
        {
            _rig.Tree.With($"metrics/{n}.prom", $"large_{n} 1\n#".PadRight(1 << 20, 'x'));
        }

        _rig.Tree.With("metrics/z.prom", "small 1\n");
        using var set = await _rig.LoadAsync();
        Assert.StartsWith("8.prom (skipped: ", Assert.Single(set.Failed), StringComparison.Ordinal);
        Assert.Equal((1, double.NaN, 1), (Value(set, "large_7"), Value(set, "large_8"), Value(set, "small")));

        File.Delete(Path.Combine(_rig.Folder, "0.prom"));
        UntilValue(set, "large_8", 1);
    }

    [Fact]
    public async Task Background_processes_of_a_successful_program_are_killed()
    {
        _rig.Program("starts.sh", "#!/bin/sh\nsleep 60 >/dev/null 2>&1 &\necho child $!");
        using var set = await _rig.LoadAsync();
        var pid = (int)Value(set, "child");
        Assert.InRange(pid, 2, int.MaxValue);

        // A zombie has no executable.
        Assert.True(SpinWait.SpinUntil(() => new FileInfo($"/proc/{pid}/exe").LinkTarget is null, TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void Parsed_files_together_stay_within_the_budget()
    {
        var store = new SourceStore();
        for (var file = 0; file < 20; file++)
        {
            store.Put("folder", $"{file}.prom", Parse(Series($"m{file}", 1000, labelLength: 200)));
            Assert.True(SeriesSize.Sum(store.Get("folder").Select(SeriesSize.Of)).FitsIn(SeriesBudget.Max));
        }

        Assert.All(store.Get("folder"), source => Assert.Equal((250, 750), (source.Values.Length, source.Dropped)));
    }

    [Fact]
    public async Task Programs_with_large_output_take_turns_and_lose_none_of_it()
    {
        for (var n = 0; n < 8; n++)
        {
            _rig.Program($"{n}.sh", $"#!/bin/sh\nyes '# padding' | head -n 50000\necho last_{n} 1");
        }

        using var set = await _rig.LoadAsync();
        Assert.Empty(set.Failed);
        Assert.Equal(8, set.Schema.Count);
    }

    [Fact]
    public void A_sender_with_ever_new_labels_locks_out_neither_files_nor_its_other_metrics()
    {
        using var set = _rig.Set(SocketPath);
        set.Collect();
        for (var first = 0; first < 6000; first += 2000)
        {
            Send(Series("request_seconds", 2000, first));
        }

        Until(set, () => set.Failed.Count > 0 && set.Schema.Count == 5000);
        Send("orders_open 17");
        _rig.Tree.With("metrics/backup.prom", "backup_ok 1\n");
        UntilValue(set, "backup_ok", 1);
        UntilValue(set, "orders_open", 17);
        Assert.Matches(@$"^socket, uid {UserId} \(1\d\d\d series dropped: .*; request_seconds has the most\)$", Assert.Single(set.Failed));
    }

    [Fact]
    public void The_socket_keeps_no_more_labels_than_the_budget_allows()
    {
        var programs = new LinuxPrograms("");
        using var socket = MetricSocket.Open(SocketPath, programs, TimeProvider.System)!;
        var labels = string.Concat(Enumerable.Range(0, 15).Select(i => $",l{i}=\"{new string('x', 200)}\""));
        for (var first = 0; first < 1000; first += 10)
        {
            Send(Series("query", 10, first).Replace("}", labels + "}", StringComparison.Ordinal));
        }

        Send("last 1");
        CustomMetricSource? kept = null;
        Assert.True(SpinWait.SpinUntil(
            () => (kept = socket.TakeNews()?.Single())?.Values.Any(v => v.Metric.Name == "last") ?? false, TimeSpan.FromSeconds(30)));
        Assert.InRange(SeriesSize.Of(kept!).Bytes, 1_000_000, SeriesBudget.Max.Bytes);
        Assert.NotEqual(0, kept!.Dropped);
    }

    [Fact]
    public void Senders_share_what_files_leave_and_keep_a_reserve()
    {
        CustomMetricSource[] senders = [Parse(Series("flood", 5000)), Parse(Series("few", 10))];
        Assert.Equal([3500, 1490, 10], SeriesBudget.Fit([Parse(Series("file", 3500))], senders).Select(s => s.Values.Length));
        Assert.Equal([4000, 990, 10], SeriesBudget.Fit([Parse(Series("file", 5000))], senders).Select(s => s.Values.Length));
    }

    [Fact]
    public async Task Only_programs_and_prom_files_count_towards_the_limit_of_a_folder()
    {
        for (var n = 0; n < 203; n++)
        {
            _rig.Tree.With($"metrics/a.prom.{n}", "leftover 1\n").With($"many/{n:000}.prom", "");
        }

        _rig.Tree.With("metrics/z.prom", "real 1\n");
        using var set = await _rig.LoadAsync(["/many", "/metrics"]);
        Assert.Equal(1, Value(set, "real"));
        Assert.EndsWith("many (3 files after 199.prom are skipped: the limit is 200)", Assert.Single(set.Failed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_past_the_limit_are_counted()
    {
        for (var n = 0; n < 25; n++)
        {
            _rig.Tree.With($"metrics/{n}.prom", "bad");
        }

        using var set = await _rig.LoadAsync();
        Assert.Equal((21, "own-metrics (5 more errors)"), (set.Failed.Count, set.Failed[^1]));
    }

    public void Dispose() => _rig.Dispose();

    private void Send(string text) =>
        Assert.True(SpinWait.SpinUntil(() => MessageSocket.Send(SocketPath, Encoding.UTF8.GetBytes(text)), TimeSpan.FromSeconds(30)));
}
