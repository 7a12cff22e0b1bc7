using ClusterMonitor.Tui.Tests.Views;
using ClusterMonitor.Tui.Views;
using Google.Protobuf;

namespace ClusterMonitor.Tui.Tests.TimeTravel;

public sealed class HistoryBannerTests : ViewTestBase
{
    private static readonly long PastMs = SampleFleet.Now.AddHours(-3).ToUnixTimeMilliseconds();

    /// <summary>Help shows no data.</summary>
    public static TheoryData<string> ViewNames() => [.. ViewCatalog.Names.Where(name => name != "help")];

    [Theory]
    [MemberData(nameof(ViewNames))]
    public void A_view_shows_the_selected_time_or_is_labeled_as_live(string name)
    {
        Open(name);
        Assert.DoesNotContain("LIVE", ScreenText);

        _state.SeekTo(PastMs);
        var whileLoading = Draw(80, 24);
        _state.Apply(SampleFleet.CreateFleetAt(PastMs, 26));

        var lines = Draw(80, 24);
        var titleRow = Array.FindIndex(lines, line => line.Contains("HISTORY", StringComparison.Ordinal)) + 1;
        Assert.Equal(3, titleRow);
        var requestsPast = _state.View.GetRequests(_state).Any(request => RefersToSelectedTime((IMessage)request.Request));
        var drawsPastFleet = _state.View.SelectsNodes && !lines[titleRow..].SequenceEqual(whileLoading[titleRow..]);
        var isLabeled = lines[titleRow].Contains("LIVE", StringComparison.Ordinal);
        Assert.True(isLabeled || requestsPast || drawsPastFleet, $"{name} neither shows the selected time nor says that it is live");
        Assert.Equal(_state.View.IgnoresSelectedTime(_state), isLabeled);
    }

    [Fact]
    public void Checks_have_the_states_of_the_selected_time()
    {
        Open("checks");
        _state.SeekTo(PastMs);
        Assert.DoesNotContain("database", ScreenText);

        _state.View.GetRequests(_state).Single(request => request.Request is CheckTimelinesQuery).OnResponse(new CheckTimelines
        {
            Checks =
            {
                CreateTimeline("mail", AvailabilityState.AvailabilityDown, "connection reset"),
                CreateTimeline("database", AvailabilityState.AvailabilityUp, "OK from 2 locations"),
            },
        });

        Assert.Matches(@"(?s)mail +X down .*connection reset.*database +o up .*OK from 2 locations", ScreenText);
        Assert.DoesNotMatch("shop|connection refused|RESPONSE TIME", ScreenText);
        Type("n");
        Assert.Matches("database +X down", ScreenText);
    }

    [Fact]
    public void A_deleted_check_is_listed_for_the_time_at_which_it_ran()
    {
        Open("checks");
        _state.SeekTo(PastMs);

        GetTimelinesRequest().OnResponse(new CheckTimelines { StoppedChecks = { "old-shop" } });
        Assert.Equal(["old-shop"], ((CheckTimelinesQuery)GetTimelinesRequest().Request).Checks);
        GetTimelinesRequest().OnResponse(new CheckTimelines
        {
            Checks = { CreateTimeline("old-shop", AvailabilityState.AvailabilityDown, "connection reset") },
            StoppedChecks = { "old-shop" },
        });

        Assert.Matches("old-shop +X down .*connection reset", ScreenText);
        Type("n");
        Assert.DoesNotContain("old-shop", ScreenText);

        SeedRequest GetTimelinesRequest() => _state.View.GetRequests(_state).Single(request => request.Request is CheckTimelinesQuery);
    }

    [Fact]
    public void The_header_of_a_node_omits_the_facts_whose_past_values_are_unknown()
    {
        Open("node");
        Assert.Contains("cores", ScreenText);

        _state.SeekTo(PastMs);
        _state.Apply(SampleFleet.CreateFleetAt(PastMs, 26));

        Assert.DoesNotMatch("cores|role=", ScreenText);
    }

    [Fact]
    public void Following_logs_is_labeled_as_live()
    {
        _state.SeekTo(PastMs);
        Type("8/refused\n");
        Assert.DoesNotContain("LIVE", ScreenText);
        Type("f");
        Assert.Contains("LIVE", ScreenText);
    }

    private static CheckTimeline CreateTimeline(string name, AvailabilityState state, string reason) => new()
    {
        Check = name,
        Periods = { new CheckPeriod { State = state, FromMs = PastMs - 60_000, ToMs = PastMs + 1, Reason = reason } },
    };

    /// <summary>Returns whether a timestamp in the request is within a minute of the selected time.</summary>
    private static bool RefersToSelectedTime(IMessage request) => request.Descriptor.Fields.InDeclarationOrder().Any(field =>
        field.Accessor.GetValue(request) switch
        {
            long timeMs => Math.Abs(timeMs - PastMs) <= TimeSpan.MillisecondsPerMinute,
            IMessage part => RefersToSelectedTime(part),
            _ => false,
        });

    private void Open(string name)
    {
        Navigator.Open(_state, _state.GetView(name));
        switch (name)
        {
            case "checks":
                SampleViews.LoadChecks(_state);
                break;
            case "board":
                Type(":board web\n");
                break;
            case "logs":
                Type("/refused\n");
                break;
            case "text":
                _state.Alerts.Apply(SampleAlerts.CreateFrame());
                Type("3");
                Draw(80, 24);
                Type("i");
                break;
        }

        Assert.Equal(name, _state.View.Name);
    }
}
