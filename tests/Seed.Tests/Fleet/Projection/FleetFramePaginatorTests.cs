using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Projection;

/// <summary>Verifies that a dashboard receives the complete fleet when it does not fit in one message.</summary>
public sealed class FleetFramePaginatorTests
{
    private const int MaxPartBytes = 10_000;

    private readonly FleetTable _table = new();
    private readonly FleetState _clientState = new();
    private int _partCount;

    public FleetFramePaginatorTests()
    {
        for (var i = 0; i < 500; i++)
        {
            SetState(i, AvailabilityUp);
        }
    }

    [Fact]
    public void Splits_the_fleet_into_parts_within_the_size_limit()
    {
        ReadAllParts();
        Assert.InRange(_partCount, 10, 50);
        Assert.Equal(500, _clientState.GetCount(AvailabilityUp));
        ReadAllParts();
        Assert.Equal((1, 500), (_partCount, _clientState.Count));
    }

    [Fact]
    public void Delivers_changes_made_between_parts_in_the_next_read()
    {
        ReadAllParts(betweenParts: () =>
        {
            SetState(0, AvailabilityDown);
            SetState(499, AvailabilityDown);
            _table.Apply(new NodeRemoved("n001"));
        });
        ReadAllParts();
        Assert.Equal((499, 2), (_clientState.Count, _clientState.GetCount(AvailabilityDown)));
    }

    [Fact]
    public void Replaces_the_client_state_when_the_seed_incarnation_changes()
    {
        ReadAllParts();
        var restartedTable = new FleetTable();
        restartedTable.Apply(new NodeStatusChanged("other", new NodeIdentity { Name = "other" }, new NodeStatus()));
        var frame = restartedTable.CreateFrame(0);
        frame.SeedIncarnation = 2;
        Assert.True(_clientState.Apply(frame));
        Assert.Equal(1, _clientState.Count);
    }

    private void SetState(int i, AvailabilityState state) => _table.Apply(new NodeStatusChanged(
        $"n{i:000}",
        new NodeIdentity { Name = $"n{i:000}", Labels = { ["purpose"] = new string('x', 300) } },
        new NodeStatus { State = state }));

    private void ReadAllParts(Action? betweenParts = null)
    {
        _partCount = 0;
        do
        {
            var pull = _clientState.CreatePullRequest();
            var frame = _table.CreateFrame(pull.KnownVersion);
            frame.SeedIncarnation = 1;
            frame.TimeMs = 1;
            var part = FleetFramePaginator.GetPage(frame, pull.After, MaxPartBytes);
            Assert.InRange(part.CalculateSize(), 0, MaxPartBytes + 100);
            Assert.True(_clientState.Apply(part));
            _partCount++;
            if (_partCount == 5)
            {
                betweenParts?.Invoke();
            }
        }
        while (_clientState.IsPartial);
    }
}
