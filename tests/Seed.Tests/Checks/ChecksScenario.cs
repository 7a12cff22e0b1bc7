using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Judging;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Tests.Checks;

/// <summary>Agents that look at services, in a time of their own. The seed's own machine is called <c>seed</c>.</summary>
internal sealed class ChecksScenario
{
    public const long Start = 1_700_000_000_000;

    private readonly Dictionary<(string Node, string Check), int> _inARow = [];

    public ChecksScenario(string checks, params string[] agents)
    {
        Engine = new ChecksEngine(Book, "seed", "seed");
        foreach (var agent in agents)
        {
            Node(agent, AvailabilityUp);
        }

        Use(checks);
    }

    public ChecksState Book { get; } = new();
    public ChecksEngine Engine { get; }

    /// <summary>All that was to be journalled.</summary>
    public List<IMessage> Events { get; } = [];

    public ClockReading Now { get; private set; } = new(Start, 1_000);

    public Service Shop => Engine.Services["shop"];

    public AvailabilityState State => Shop.Ledger.State;

    /// <summary>Names of those that look at it now.</summary>
    public IEnumerable<string> Places => Shop.Views.Select(v => v.Place.Name).Order();

    /// <summary>What an agent sends about one task.</summary>
    public static ChecksSeen Seen(
        string nodeId, CheckTask task, long timeMs, CheckOutcome outcome, string reason, int inARow, long tookUs) => new()
        {
            NodeId = nodeId,
            Incarnation = 1,
            Results =
        {
            new CheckResult
            {
                Check = task.Check,
                Revision = task.Revision,
                TimeMs = timeMs,
                Outcome = outcome,
                Reason = reason,
                InARow = inARow,
                Phases = new CheckPhases { ConnectUs = tookUs, AllUs = tookUs },
            },
        },
        };

    public ChecksScenario Use(string checks)
    {
        Engine.Use(CheckReader.Read(HoconReader.Read(checks, "checks.conf")), Now);
        return Pass();
    }

    public ChecksScenario Node(string name, AvailabilityState state, long maintenanceUntilMs = 0, string? host = null)
    {
        var identity = new NodeIdentity { Name = name, Incarnation = 1, Address = $"akka.tls://monitor@{host ?? name + ".example"}:4100" };
        Engine.Take(new NodeStatusChanged(
            "id-" + name, identity, new NodeStanding { State = state, MaintenanceUntilMs = maintenanceUntilMs }));
        return Pass();
    }

    /// <summary>Time passes; nobody says anything.</summary>
    public ChecksScenario Pass(long ms = 0)
    {
        Now = new ClockReading(Now.WallMs + ms, Now.MonoMs + ms);
        Engine.Pass(Now);
        Events.AddRange(Engine.TakeEvents());
        return this;
    }

    /// <summary>All who look at the shop have looked, one interval later.</summary>
    /// <param name="why">Why a place sees it badly; null: it sees it well.</param>
    /// <param name="tookMs">How long a good answer took.</param>
    public ChecksScenario Look(Func<string, string?> why, int tookMs = 50)
    {
        Pass(10_000);
        foreach (var view in Shop.Views.ToList())
        {
            var (node, reason) = (view.Place.Name, why(view.Place.Name));
            var outcome = reason is null ? CheckOutcome.Good
                : reason.StartsWith("may not", StringComparison.Ordinal) ? CheckOutcome.NotDone
                : CheckOutcome.Bad;
            var key = (node, reason is null ? "good" : "bad");
            _inARow.Remove((node, reason is null ? "bad" : "good"));
            _inARow[key] = _inARow.GetValueOrDefault(key) + 1;
            Engine.Take(Seen(view.Place.NodeId, Shop.Check.Task, Now.WallMs, outcome, reason ?? "", _inARow[key], tookMs * 1_000), Now);
        }

        return Pass();
    }

    public ChecksScenario AllWell(int times = 1)
    {
        for (var i = 0; i < times; i++)
        {
            Look(_ => null);
        }

        return this;
    }
}
