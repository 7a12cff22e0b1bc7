using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

/// <summary>A removed, renamed or relabelled node stays in the past as it was. Times are minutes.</summary>
public sealed class FormerNodesTests
{
    private const long Minute = 60_000;
    private const long Start = 1_700_000_000_000;

    private readonly MembershipState _book = new();

    public FormerNodesTests()
    {
        Register(0, "id-a", "web-1", "web");
        Become(0, "id-a", AvailabilityUp);
        Become(3, "id-a", AvailabilityDown);
    }

    [Fact]
    public void A_removed_node_is_in_the_past_until_then_also_after_a_restart()
    {
        _book.Apply(new NodeForgotten { NodeId = "id-a", TimeMs = At(5) });
        Assert.Equal(["web-1 web: 0 up, 3 down, 5"], Lives(_book));
        var after = new MembershipState();
        after.Load(_book.ToSnapshot(At(6)));
        Assert.Equal(Lives(_book), Lives(after));
        Assert.Empty(after.Lives(new StateTimelinesQuery(0, At(9))).Lives);
        Assert.Empty(after.ToSnapshot(At(5) + AvailabilityHistory.KeptMs + 1).Former);
    }

    [Fact]
    public void A_node_has_the_labels_of_then()
    {
        Register(4, "id-a", "web-1", "db");
        Register(5, "id-a", "web-1", "db");
        Register(6, "id-a", "db-1", "db");
        Become(7, "id-a", AvailabilityUp);
        Assert.Equal(["web-1 web: 0 up, 3 down, 4", "web-1 db: 4 down, 6", "db-1 db: 6 down, 7 up, 9"], Lives(_book));
    }

    [Fact]
    public void A_machine_that_is_installed_again_goes_on_under_its_name()
    {
        Register(4, "id-b", "web-1", "web");
        Become(4, "id-b", AvailabilityUp);
        Assert.Equal(["web-1 web: 0 up, 3 down, 4", "web-1~id-a web: 4 down, 9", "web-1 web: 4 up, 9"], Lives(_book));
    }

    private static long At(int minute) => Start + (minute * Minute);

    private static IEnumerable<string> Lives(MembershipState book) =>
        from life in book.Lives(new StateTimelinesQuery(0, At(9), AsThen: true)).Lives
        let spans = life.Spans.Select(s => $"{(s.FromMs - Start) / Minute} {s.State.Word()}")
        select $"{life.Name} {life.Identity!.Labels["role"]}: {string.Join(", ", spans)}, {(life.Spans[^1].ToMs - Start) / Minute}";

    private void Register(int minute, string id, string name, string role) => _book.Apply(new NodeRegistered
    {
        TimeMs = At(minute),
        Hello = new NodeHello { NodeId = id, Name = name, Labels = { ["role"] = role } },
    });

    private void Become(int minute, string id, AvailabilityState state) =>
        _book.Apply(new StateChanged { NodeId = id, TimeMs = At(minute), From = _book.Find(id)!.Ledger.State, To = state });
}
