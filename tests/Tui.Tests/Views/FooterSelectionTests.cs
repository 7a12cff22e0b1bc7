namespace ClusterMonitor.Tui.Tests.Views;

public sealed class FooterSelectionTests : ViewTestBase
{
    private string FooterText => ScreenText.TrimEnd().Split('\n')[^1].Trim();

    [Theory]
    [InlineData("", "gpu-a000.hall1", "Enter node  / filter  x action")]
    [InlineData("", "gpu-a005.hall1", "Enter node  / filter  s sort")]
    [InlineData("push", "", "Enter check  / filter  s sort")]
    public void The_hints_match_the_selected_job(string engine, string node, string expected)
    {
        Show("jobs", new WorkloadList { Workloads = { new WorkloadLine { Name = "backup", Engine = engine, Node = node } } });
        Assert.StartsWith(expected, FooterText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("applications")]
    [InlineData("containers")]
    [InlineData("jobs")]
    public void An_empty_list_offers_no_row_actions(string view)
    {
        Show(view, new WorkloadList());
        Assert.StartsWith("/ filter  s sort", FooterText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("silenced", "u unmute")]
    [InlineData("inhibited", "Enter open")]
    public void Unmute_is_offered_only_if_it_applies(string kind, string expected)
    {
        Show("muted", new MuteList { Mutes = { new MuteListEntry { Kind = kind } } });
        Assert.StartsWith(expected, FooterText, StringComparison.Ordinal);
    }

    private void Show(string view, object response)
    {
        _state.Show(_state.GetView(view));
        _state.View.GetRequests(_state).Single().OnResponse(response);
    }
}
