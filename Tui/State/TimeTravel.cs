namespace ClusterMonitor.Tui;

/// <summary>
/// The instant that the dashboard shows: the present, or a second of the past, which stays until it is moved. The clock follows, so that
/// ages and charts refer to the same instant.
/// </summary>
internal sealed class TimeTravel(Clock clock)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>The parts of a fleet that have come, while there are more.</summary>
    private FleetAt? _begun;

    /// <summary>The displayed instant of the past, a whole second of Unix milliseconds; null: the present.</summary>
    public long? AtMs => clock.LookedAtMs;

    public bool Active => AtMs is not null;

    /// <summary>The fleet as it was, of the last instant that has been answered; null before the first answer.</summary>
    public FleetState? Fleet { get; private set; }

    /// <summary>The instant is asked for, and what is on the screen is still of another.</summary>
    public bool Loading => AtMs is { } at && Problem.Length == 0 && Fleet?.TimeMs != at;

    public string Problem { get; private set; } = "";

    /// <summary>Looks at an instant; in the seed's current second or after it, that is now.</summary>
    public void Go(long ms)
    {
        if (ms / 1000 >= clock.SeedNowMs / 1000)
        {
            Back();
            return;
        }

        clock.LookedAtMs = Math.Max(0, ms / 1000 * 1000);
        Problem = "";
    }

    public void Back()
    {
        clock.LookedAtMs = null;
        Fleet = null;
        Problem = "";
    }

    /// <summary>Asks how the fleet was, or for the next part of it; null when that is known, or nobody looks.</summary>
    public SeedRequest? Question(Action<FleetAt> take)
    {
        if (AtMs is not { } at || Fleet?.TimeMs == at)
        {
            return null;
        }

        var begun = _begun?.TimeMs == at ? _begun : null;
        var after = begun?.More ?? "";
        return new SeedRequest($"past {at} {after}", new FleetAtQuery { TimeMs = at, Parts = true, After = after }, answer =>
        {
            if (answer is FleetAt part)
            {
                Join(begun, part, take);
            }
            else
            {
                Refuse(at, answer is QueryRefused refused ? refused.Text : "the seed did not answer");
            }
        })
        {
            // While the arrow key is held down, only the last instant is asked for.
            Patience = Patience,
            Lane = "past",
        };
    }

    /// <summary>
    /// Takes the fleet at an instant. An answer for an instant that was left long ago is still nearer than the one on the screen.
    /// </summary>
    public void Take(FleetAt answer)
    {
        if (Active)
        {
            Fleet = FleetState.Of(answer);
        }
    }

    public void Refuse(long atMs, string why)
    {
        if (AtMs == atMs)
        {
            Problem = why;
        }
    }

    private void Join(FleetAt? begun, FleetAt part, Action<FleetAt> take)
    {
        var fleet = begun ?? part;
        if (begun is not null)
        {
            fleet.Nodes.Add(part.Nodes);
            fleet.More = part.More;
        }

        _begun = fleet.More.Length > 0 ? fleet : null;
        if (_begun is null)
        {
            take(fleet);
        }
    }
}
