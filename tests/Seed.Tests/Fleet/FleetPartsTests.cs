using ClusterMonitor.Client;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Tests.Fleet;

/// <summary>A fleet larger than one message reaches a dashboard whole.</summary>
public sealed class FleetPartsTests
{
    private const int Most = 10_000;

    private readonly FleetTable _table = new();
    private readonly FleetState _shown = new();
    private int _parts;

    public FleetPartsTests()
    {
        for (var i = 0; i < 500; i++)
        {
            Change(i, AvailabilityUp);
        }
    }

    [Fact]
    public void Each_part_fits_and_together_they_are_the_fleet()
    {
        Read();
        Assert.InRange(_parts, 10, 50);
        Assert.Equal(500, _shown.CountOf(AvailabilityUp));
        Read();
        Assert.Equal((1, 500), (_parts, _shown.Count));
    }

    [Fact]
    public void What_changes_between_two_parts_is_told_after_them()
    {
        Read(between: () =>
        {
            Change(0, AvailabilityDown);
            Change(499, AvailabilityDown);
            _table.Apply(new NodeRemoved("n001"));
        });
        Read();
        Assert.Equal((499, 2), (_shown.Count, _shown.CountOf(AvailabilityDown)));
    }

    [Fact]
    public void A_fleet_of_another_process_of_the_seed_takes_the_place_of_what_was_shown()
    {
        Read();
        var next = new FleetTable();
        next.Apply(new NodeStatusChanged("other", new NodeIdentity { Name = "other" }, new NodeStanding()));
        var frame = next.FrameSince(0);
        frame.SeedIncarnation = 2;
        Assert.True(_shown.Apply(frame));
        Assert.Equal(1, _shown.Count);
    }

    private void Change(int i, AvailabilityState state) => _table.Apply(new NodeStatusChanged(
        $"n{i:000}",
        new NodeIdentity { Name = $"n{i:000}", Labels = { ["purpose"] = new string('x', 300) } },
        new NodeStanding { State = state }));

    private void Read(Action? between = null)
    {
        _parts = 0;
        do
        {
            var pull = _shown.Pull();
            var frame = _table.FrameSince(pull.KnownVersion);
            frame.SeedIncarnation = 1;
            frame.TimeMs = 1;
            var part = FleetParts.Of(frame, pull.After, Most);
            Assert.InRange(part.CalculateSize(), 0, Most + 100);
            Assert.True(_shown.Apply(part));
            _parts++;
            if (_parts == 5)
            {
                between?.Invoke();
            }
        }
        while (_shown.IsPartial);
    }
}
