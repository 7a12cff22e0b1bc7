namespace ClusterMonitor.Seed.Tests.Configuration.Renaming;

/// <summary>Applies the same random events to two seeds, and renames nodes on only one of them.</summary>
public sealed class RenamePropertyTests
{
    private const int MaxNodes = 5;

    /// <summary>Few names, so that they are often reused.</summary>
    private static readonly string[] NamePool = ["web", "web-1", "web-10", "db", "db-1", "all", "shop"];

    private readonly RenameScenario _expected = new();
    private readonly RenameScenario _actual = new();

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Renames_change_no_alert_notification_availability_status_page_or_access(int seed)
    {
        var random = new Random(seed);
        AddNode(random);
        AddNode(random);
        for (var step = 0; step < 40; step++)
        {
            ApplyEvent(random);
            Advance(random.Next(1, 20));
            RenameNodes(random);
            if (random.Next(8) == 0)
            {
                // The seed crashes after it has stored the renames, and before any component has recorded them.
                Apply(scenario => scenario.Restart());
            }

            // Membership applies a rename after the rules and checks do.
            Advance(random.Next(1, 3));
            Assert.Equal(_expected.Describe(), _actual.Describe());
            _actual.RegisterAll();
            Advance(1);
            Assert.Equal(_expected.Describe(), _actual.Describe());
        }

        Assert.True(_expected.NotificationCount > 0, "The events caused no notification");
    }

    private void Apply(Action<RenameScenario> action)
    {
        action(_expected);
        action(_actual);
    }

    private void Advance(int seconds) => Apply(scenario => scenario.Advance(seconds));

    private string PickNode(Random random) => _actual.Names.Keys.ElementAt(random.Next(_actual.Names.Count));

    private string PickFreeName(Random random, string except = "")
    {
        var free = NamePool.Except(_actual.Names.Values).Where(name => name != except).ToList();
        return free[random.Next(free.Count)];
    }

    private void AddNode(Random random)
    {
        var id = $"n{_actual.Names.Count}";
        _expected.AddNode(id, $"host-{id}");

        // `from = all` is a keyword, so a new check cannot name such a node in this way.
        _actual.AddNode(id, PickFreeName(random, except: "all"));
    }

    private void ApplyEvent(Random random)
    {
        var id = PickNode(random);
        var isFault = random.Next(3) > 0;
        Apply(scenario => scenario.Audit(id));
        switch (random.Next(8))
        {
            case 0 when _actual.Names.Count < MaxNodes:
                AddNode(random);
                break;
            case 1:
                Apply(scenario => scenario.Mute(id));
                break;
            case 2 or 3 or 4:
                Apply(scenario => scenario.SetState(id, isFault ? AvailabilityDown : AvailabilityUp));
                break;
            default:
                Apply(scenario => scenario.SetDiskUsage(id, isFault ? 0.9 : 0.1));
                break;
        }
    }

    private void RenameNodes(Random random)
    {
        var (first, second) = (PickNode(random), PickNode(random));
        var (firstName, secondName) = (_actual.Names[first], _actual.Names[second]);
        var kind = random.Next(4);
        if (kind == 0)
        {
            return;
        }

        _actual.Rename(first, PickFreeName(random));
        if (kind == 2)
        {
            _actual.Rename(first, PickFreeName(random));
        }
        else if (kind == 3 && first != second)
        {
            _actual.Rename(second, firstName);
            _actual.Rename(first, secondName);
        }
    }
}
