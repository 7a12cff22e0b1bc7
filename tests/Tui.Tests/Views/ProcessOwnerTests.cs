namespace ClusterMonitor.Tui.Tests.Views;

public sealed class ProcessOwnerTests : ViewTestBase
{
    private static readonly ProcessList Stored = new()
    {
        BusiestOnly = true,
        Total = 2,
        Processes = { CreatePool("ann", 9000, 100 << 20), new ProcessLine(CreatePool("chen", 0, 1 << 30)) { IsMemoryEstimated = true } },
    };

    [Fact]
    public void A_pool_has_no_PID_and_its_estimate_is_marked()
    {
        OpenProcesses(Stored);

        Assert.Matches(@"~ estimated.*\n.*\n. python3 train.py .2 +-  ann .*\n. python3 train.py .2 +-  chen .*~1.00 GiB", ScreenText);
    }

    [Fact]
    public void A_long_name_is_truncated_before_the_number_of_processes()
    {
        var pool = new ProcessLine(CreatePool("ann", 0, 1 << 20)) { Script = "language-model-evaluation/measure_perplexity.py" };
        var list = new ProcessList { BusiestOnly = true, Total = 1, Processes = { pool } };
        const string Pattern = @"python3 lang\S*[^y] .2 ";
        SampleFleet.OpenNode(_state, 1);
        _state.Node.Detail!.Processes.Clear();
        _state.Node.Detail.Processes.Add(ProcessEntries.From(list));
        Assert.Matches(Pattern, string.Join('\n', Draw(80, 24)));

        Type("p");
        Respond(list);
        Assert.Matches(Pattern, string.Join('\n', Draw(80, 24)));
    }

    [Fact]
    public void The_list_is_filtered_by_user()
    {
        OpenProcesses(Stored);

        Type("/user:chen");

        Assert.Contains("user:chen", ScreenText, StringComparison.Ordinal);
        Assert.DoesNotContain(" ann ", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void The_selection_stays_on_a_pool_and_charts_the_series_of_its_user()
    {
        OpenProcesses(Stored);
        Type("j");
        Respond(Stored);

        Type("\n");

        var query = _state.View.GetRequests(_state).Select(r => r.Request).OfType<BoardQuery>().First();
        Assert.Equal("program python3 train.py{account=chen}", query.Explorer.Metric);
    }

    [Fact]
    public void The_notice_of_a_list_is_shown()
    {
        OpenProcesses(new ProcessList(Stored) { Notice = "processes are hidden by hidepid" });

        Assert.Matches("processes are hidden by hidepid.*\n. NAME", ScreenText);
    }

    [Fact]
    public void The_top_processes_of_a_node_can_be_sorted_by_memory()
    {
        SampleFleet.OpenNode(_state, 1);
        _state.Node.Detail!.Processes.Clear();
        _state.Node.Detail.Processes.Add(ProcessEntries.From(Stored));
        Assert.Matches("(?s)by CPU.*ann.*chen", ScreenText);

        Type("s");

        Assert.Matches("(?s)by memory.*chen.*ann", ScreenText);
    }

    private static ProcessLine CreatePool(string user, int cpuPermyriad, long bytes) => new()
    {
        Pid = 264,
        Name = "python3",
        Script = "train.py",
        Count = 2,
        User = user,
        CpuPermyriad = cpuPermyriad,
        ResidentBytes = bytes,
    };

    private void OpenProcesses(ProcessList list)
    {
        SampleFleet.OpenNode(_state, 1);
        Type("p");
        Respond(list);
    }

    private void Respond(ProcessList list) => _state.View.GetRequests(_state).Single(r => r.Request is ProcessesQuery).OnResponse(list);
}
