using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Tui.Commands;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Tests.Views.Workloads;

public sealed class JobStateTests
{
    [Theory]
    [InlineData("waiting", "pending")]
    [InlineData("good", "succeeded")]
    public void Tables_show_the_display_name_and_JSON_keeps_the_state(string state, string displayName)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = new ProgramContext(
            "Tui", output, output, TimeProvider.System, new Random(1), new Dictionary<string, string>(), TerminalStatus.None);
        var job = new WorkloadLine { Name = "backup", State = state };

        WorkloadsCommand.WriteJobTable(new CommandOutput(context), new WorkloadList { Workloads = { job } });

        Assert.Matches($"backup +{displayName}", output.ToString());
        Assert.Equal(displayName, WorkloadRowList.FormatState(job));
        Assert.Equal(state, new WorkloadDto(job).State);
    }
}
