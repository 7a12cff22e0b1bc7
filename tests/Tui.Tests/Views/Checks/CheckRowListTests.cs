using ClusterMonitor.Tui.Views.Checks;

namespace ClusterMonitor.Tui.Tests.Views.Checks;

public sealed class CheckRowListTests
{
    [Fact]
    public void The_labels_of_an_import_are_not_listed()
    {
        var check = new CheckInfo { Labels = { ["notify-ops"] = "yes", ["team"] = "web" } };
        Assert.Equal(["notify-ops=yes", "team=web"], CheckRowList.GetListedLabels(check).Order(StringComparer.Ordinal));
        check.Labels["imported-from"] = "gatus";
        Assert.Equal(["team=web"], CheckRowList.GetListedLabels(check));
    }

    [Fact]
    public void A_check_can_be_selected_before_the_list_is_loaded()
    {
        var list = new CheckRowList();
        Assert.True(list.Select("shop"));
        var frame = new ChecksFrame { SeedIncarnation = 1, Version = 1, Full = true };
        foreach (var name in new[] { "mail", "shop" })
        {
            frame.Checks.Add(new CheckInfo { Name = name, Status = new NodeStatus { State = AvailabilityUp } });
        }

        list.ApplyFrame(frame);
        Assert.Equal("shop", list.Selected!.Name);
        Assert.False(list.Select("shoe"));
    }
}
