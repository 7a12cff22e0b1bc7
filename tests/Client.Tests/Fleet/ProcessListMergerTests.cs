using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class ProcessListMergerTests
{
    [Theory]
    [InlineData(ProcessSortKey.Cpu, "", 300_000, "node-1:0 node-2:0")]
    [InlineData(ProcessSortKey.Memory, "", 300_000, "node-1:299 node-2:299")]
    [InlineData(ProcessSortKey.Cpu, "ann", 1000, "node-1:150 node-2:150")]
    public void A_list_is_filtered_and_sorted_before_it_is_truncated(ProcessSortKey sort, string user, int total, string expected)
    {
        var merger = new ProcessListMerger(new FleetProcessesQuery { Sort = sort, User = user, Limit = 2 });
        var processes = Enumerable.Range(0, 300)
            .Select(i => new ProcessLine { Pid = i, CpuPermyriad = 300 - i, ResidentBytes = i, User = i == 150 ? "ann" : "root" });
        var nodeList = new ProcessList { Processes = { processes } };
        for (var node = 1000; node > 0; node--)
        {
            merger.Add($"node-{node}", nodeList);
        }

        var list = merger.ToList(0);

        Assert.Equal((total, 1000), (list.Total, list.NodeCount));
        Assert.Equal(expected, string.Join(' ', list.Processes.Select(row => $"{row.Node}:{row.Process.Pid}")));
        Assert.Equal(["ann", "root"], list.Users);
    }

    [Theory]
    [InlineData("anne", false, "anne has no processes; did you mean ann?")]
    [InlineData("erik", true, "only the top eight programs of each node are stored, and erik ran none of them")]
    public void An_empty_list_of_a_user_is_explained(string user, bool isPast, string expected) =>
        Assert.Equal(expected, ProcessListMerger.ExplainEmptyList(new FleetProcessList { BusiestOnly = isPast, Users = { "ann" } }, user));

    [Fact]
    public void Incomplete_lists_are_reported_by_reason()
    {
        var merger = new ProcessListMerger(new FleetProcessesQuery { User = "ann" });
        merger.Add("b", new ProcessList { Notice = "hidden by hidepid" });
        merger.Add("a", new ProcessList { Notice = "hidden by hidepid" });
        merger.Add("c", new ProcessList { Total = 2, Processes = { new ProcessLine() } });

        Assert.Equal(
            [
                "a and 1 more: hidden by hidepid", "c: only the busiest 1 processes were sent",
                "c: processes whose user is unknown are not listed",
            ],
            merger.ToList(0).Warnings.Select(warning => ProcessFormatter.FormatWarning(warning, maxNames: 1)));
    }

    [Theory]
    [InlineData(0, 264)]
    [InlineData(1, 264)]
    [InlineData(2, null)]
    public void A_row_of_several_processes_has_no_PID(int count, int? expected)
    {
        var line = new ProcessLine { Pid = 264, Count = count, User = "ann", IsMemoryEstimated = true };
        var top = new ProcessDto(Assert.Single(ProcessEntries.From(new ProcessList { Processes = { line } })));

        Assert.Equal(expected, new ListedProcessDto("a", line, isStored: true).Pid);
        Assert.Equal((expected, "ann", true), (top.Pid, top.User, top.MemoryEstimated));
    }
}
