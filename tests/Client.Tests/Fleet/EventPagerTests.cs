namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class EventPagerTests
{
    private readonly List<StateChanged> _events = [];

    [Theory]
    [InlineData(1)]
    [InlineData(7_000)]
    [InlineData(40_000)]
    public async Task Reads_all_events_even_when_many_share_a_timestamp(int eventsPerTimestamp)
    {
        for (var i = 0; i < 40_000; i++)
        {
            _events.Add(new StateChanged { NodeId = $"n{i}", TimeMs = i / eventsPerTimestamp });
        }

        var read = await EventPager.ReadAllAsync(QueryAsync, new EventsQuery { ToMs = long.MaxValue });
        Assert.Equal(_events.Select(e => e.NodeId), read.Transitions.Select(e => e.NodeId));
    }

    [Fact]
    public async Task Returns_a_cursor_to_the_previous_page_until_none_is_left()
    {
        _events.AddRange(Enumerable.Range(0, 10).Select(i => new StateChanged { TimeMs = i }));
        var (response, next) = await EventPager.ReadAsync(QueryAsync, new EventsQuery { ToMs = long.MaxValue, Limit = 4 });
        Assert.Equal([7L, 8, 9], response.Transitions.Select(e => e.TimeMs));
        Assert.Equal(7, next);
        (_, next) = await EventPager.ReadAsync(QueryAsync, new EventsQuery { ToMs = 3, Limit = 4 });
        Assert.Null(next);
    }

    /// <summary>Mimics the seed by returning the newest matching events in ascending time order.</summary>
    private Task<EventsResponse> QueryAsync(EventsQuery query) => Task.FromResult(new EventsResponse
    {
        Transitions = { _events.Where(e => e.TimeMs >= query.FromMs && e.TimeMs < query.ToMs).TakeLast(query.Limit) },
    });
}
